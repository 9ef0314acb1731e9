// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinators on this broker: one for each partition of {@code __groups} that it leads, in each
 * leader epoch. Starts and ends them as the metadata says. Its state belongs to the coordinators'
 * thread.
 */
public final class GroupCoordinators {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinators.class);

    /** Must be below {@link CoordinatorTime#MAX_STEP}. */
    private static final Duration TICK = Duration.ofMillis(100);

    /** Time that a request waits for a coordinator that reads its log. */
    private static final Duration WAIT_FOR_START = Duration.ofSeconds(2);

    private static final Duration READ_AGAIN = Duration.ofSeconds(1);
    private static final Duration CONFIRMATION = Duration.ofSeconds(5);

    private final int brokerId;
    private final GroupTopic topic;
    private final PartitionLocator partitions;
    private final CoordinatorEnvironment environment;
    private final Map<Integer, Place> places = new TreeMap<>(); // by partition
    private MetadataImage image = MetadataImage.EMPTY;
    private boolean toBeConfirmed;
    private boolean confirming;

    /**
     * Partition that this broker leads.
     *
     * @param lastGrant last grant of a coordinator that failed in the same epoch, or 0
     * @param lastQueueGrant the same for its queues
     * @param coordinator completes once the log is read
     */
    private record Place(
            PartitionLeader leader,
            long lastGrant,
            long lastQueueGrant,
            CompletableFuture<GroupCoordinator> coordinator) {
        Optional<GroupCoordinator> running() {
            return coordinator.isDone() && !coordinator.isCompletedExceptionally()
                    ? Optional.of(coordinator.join())
                    : Optional.empty();
        }
    }

    public GroupCoordinators(
            int brokerId,
            GroupTopic topic,
            PartitionLocator partitions,
            CoordinatorEnvironment environment) {
        this.brokerId = brokerId;
        this.topic = topic;
        this.partitions = partitions;
        this.environment = environment;
    }

    /** Begins to follow the metadata, until the broker stops. */
    @SuppressWarnings("FutureReturnValueIgnored") // it runs until the thread is stopped
    public void start() {
        environment.cluster().subscribe(newer -> environment.run(this::follow));
        environment.cluster().whenOutOfTouch(() -> environment.run(this::sendAway));
        environment
                .thread()
                .scheduleWithFixedDelay(
                        this::tick, TICK.toMillis(), TICK.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Returns the coordinator of a partition that this broker leads. Fails with a {@link
     * io.grpc.StatusRuntimeException} if it does not start in time. From any thread.
     */
    public CompletableFuture<GroupCoordinator> of(PartitionLeader leader) {
        CompletableFuture<GroupCoordinator> found = new CompletableFuture<>();
        environment.run(() -> await(place(leader).coordinator(), found));
        return found;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the results go to found
    private void await(
            CompletableFuture<GroupCoordinator> coordinator,
            CompletableFuture<GroupCoordinator> found) {
        coordinator.whenComplete((running, thrown) -> {
            if (thrown == null) {
                found.complete(running);
            } else {
                found.completeExceptionally(thrown);
            }
        });
        if (!found.isDone()) {
            LogFailure late =
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "the coordinator of the group is still reading its log");
            environment
                    .thread()
                    .schedule(
                            () -> found.completeExceptionally(StatusTranslator.toException(late)),
                            WAIT_FOR_START.toMillis(),
                            TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the states of all coordinators that are running. From any thread. */
    public CompletableFuture<List<CoordinatorState>> states() {
        CompletableFuture<List<CoordinatorState>> states = new CompletableFuture<>();
        environment.run(() -> {
            List<CoordinatorState> found = new ArrayList<>();
            forEachRunning(coordinator -> found.add(coordinator.state()));
            states.complete(found);
        });
        return states;
    }

    /** Returns the readers of a topic in a partition of a recovery point. Blocks. */
    public RestoredGroupsAndQueues readersIn(
            TopicPartition partition, RestoredGroupsAndQueues.Entries log, TopicId formerId)
            throws IOException {
        return RestoredGroupsAndQueues.read(partition, log, formerId, environment.queues().get());
    }

    /**
     * Restores readers at a coordinator of this broker, for the topic that the metadata awaits
     * (B22). Completes as {@link RestoredGroupsAndQueues#restore} does. From any thread.
     */
    public CompletableFuture<List<String>> restore(
            int partition,
            RestoredGroupsAndQueues readers,
            String name,
            TopicId topicId,
            boolean isEarlier) {
        return environment
                .cluster()
                .confirmed(CONFIRMATION)
                .thenCompose(confirmed -> {
                    if (confirmed.isEmpty()) {
                        throw StatusTranslator.toException(
                                LogFailure.of(LogError.LEADER_UNKNOWN, "no controller answers"));
                    }
                    return partitions.find(GroupTopic.query(partition));
                })
                .thenCompose(found ->
                        found.matchHere(
                                here -> of(here.leader()),
                                why -> {
                                    throw StatusTranslator.toException(why);
                                }))
                .thenComposeAsync(
                        coordinator -> {
                            // What is left of the deleted topic, or of an earlier attempt, must go
                            // first. Otherwise its jobs would count as expired after their return.
                            coordinator.follow(environment.cluster().image(), true);
                            return readers.restore(coordinator, name, topicId, isEarlier);
                        },
                        environment::run);
    }

    // Leaderships

    private void follow() {
        MetadataImage newer = environment.cluster().image();
        toBeConfirmed |= !newer.topicIdsByName().equals(image.topicIdsByName());
        toBeConfirmed |=
                !newer.tiers().backups().awaited().equals(image.tiers().backups().awaited());
        image = newer;
        for (PartitionEntry partition : ledHere(newer)) {
            Place present = places.get(partition.partition());
            if (present == null || present.leader().leaderEpoch() < partition.leaderEpoch()) {
                var _ =
                        partitions
                                .find(GroupTopic.query(partition.partition()))
                                .thenAccept(this::startSoon);
            }
        }
        forEachRunning(coordinator -> coordinator.follow(newer, false));
    }

    private List<PartitionEntry> ledHere(MetadataImage newer) {
        return newer.topic(GroupTopic.NAME).stream()
                .map(TopicImage::partitions)
                .flatMap(List::stream)
                .filter(partition -> partition.isLedBy(brokerId))
                .toList();
    }

    private void startSoon(PartitionLookup found) {
        if (found instanceof PartitionLookup.Here here) {
            environment.run(() -> place(here.leader()));
        }
    }

    /** Returns the place of a leadership. Starts a coordinator if there is none. */
    private Place place(PartitionLeader leader) {
        int partition = leader.partition().partition();
        Place present = places.get(partition);
        if (present != null
                && present.leader().leaderEpoch() >= leader.leaderEpoch()
                && present.running().filter(GroupCoordinator::hasEnded).isEmpty()) {
            return present;
        }
        Optional<GroupCoordinator> failed = Optional.ofNullable(present).flatMap(Place::running);
        Place place =
                new Place(
                        leader,
                        failed.map(each -> each.state().lastGrant()).orElse(0L),
                        failed.map(each -> each.queues().lastGrant()).orElse(0L),
                        new CompletableFuture<>());
        places.put(partition, place);
        new Beginning(place).start();
        return place;
    }

    /** Start of a coordinator: waits for the high watermark, then reads the log (failover, 4). */
    private final class Beginning {
        private final Place place;
        private final PartitionLeader leader;
        private ListenerRegistration progress = () -> {};
        private boolean reading;

        Beginning(Place place) {
            this.place = place;
            this.leader = place.leader();
        }

        void start() {
            progress = leader.subscribe(() -> environment.run(this::look));
            look();
        }

        private void look() {
            if (place.coordinator().isDone()) {
                return;
            }
            if (leader.ended().isPresent()) {
                progress.close();
                place.coordinator()
                        .completeExceptionally(StatusTranslator.toException(leader.ended().get()));
            } else if (!reading && leader.highWatermark().orElse(-1) >= leader.logEndOffset()) {
                // After a failure in this epoch, the last records may not be committed at first.
                reading = true;
                long endOffset = leader.logEndOffset(); // only a coordinator appends
                environment.readers().execute(() -> read(endOffset));
            }
        }

        private void read(long endOffset) {
            try {
                GroupLog.Content content = GroupLog.read(leader, endOffset, environment.queues());
                environment.run(() -> begin(content, endOffset));
            } catch (IOException | RuntimeException e) {
                if (leader.ended().isEmpty()) {
                    LOG.warn(
                            "cannot read the consumer groups in {}; trying again",
                            leader.partition(),
                            e);
                }
                environment.run(this::readAgain);
            }
        }

        @SuppressWarnings("FutureReturnValueIgnored") // the result goes to the place
        private void readAgain() {
            environment
                    .thread()
                    .schedule(
                            () -> {
                                reading = false;
                                look();
                            },
                            READ_AGAIN.toMillis(),
                            TimeUnit.MILLISECONDS);
        }

        private void begin(GroupLog.Content content, long endOffset) {
            GroupTable table = content.table();
            progress.close();
            CoordinatorState state =
                    environment
                            .rules()
                            .begin(
                                    table,
                                    leader.leaderEpoch(),
                                    environment.cluster().image(),
                                    environment.time().now(),
                                    environment.timeouts())
                            .continuingAfter(place.lastGrant());
            CoordinatorLoop loop = new CoordinatorLoop(leader, endOffset, environment);
            GroupCoordinator coordinator =
                    new GroupCoordinator(
                            loop,
                            state,
                            content.writtenMs(),
                            content.queues().begin(loop, place.lastQueueGrant()),
                            environment);
            coordinator.start();
            toBeConfirmed = true;
            LOG.debug(
                    "coordinating {} consumer groups in {}, epoch {}",
                    table.groupIds().size(),
                    leader.partition(),
                    leader.leaderEpoch());
            place.coordinator().complete(coordinator);
        }
    }

    // Time

    private void tick() {
        places.values()
                .removeIf(place ->
                        place.leader().ended().isPresent() && place.coordinator().isDone());
        for (Place place : List.copyOf(places.values())) {
            if (place.running().filter(GroupCoordinator::hasEnded).isPresent()) {
                var _ = place(place.leader()); // after a failure
            }
        }
        forEachRunning(GroupCoordinator::tick);
        forEachRunning(coordinator -> toBeConfirmed |= coordinator.needsConfirmation());
        if (places.containsKey(0)) {
            topic.addReplicas();
        }
        if (toBeConfirmed && !confirming && !places.isEmpty()) {
            confirm();
        }
    }

    /**
     * Asks the controllers whether the metadata is current. Only then may positions of deleted
     * topics be deleted (G10).
     */
    private void confirm() {
        toBeConfirmed = false;
        confirming = true;
        var _ =
                environment
                        .cluster()
                        .confirmed(CONFIRMATION)
                        .thenAccept(confirmed -> environment.run(() -> onConfirmed(confirmed)));
    }

    private void onConfirmed(Optional<MetadataImage> confirmed) {
        confirming = false;
        if (confirmed.isEmpty()) {
            toBeConfirmed = true;
            return;
        }
        // Newer than the confirmed one, which may lack topics that groups have read since then.
        MetadataImage newest = environment.cluster().image();
        forEachRunning(coordinator -> coordinator.follow(newest, true));
    }

    /**
     * Ends the streams of all members, because no controller has answered for the session timeout.
     * Other brokers may be the coordinators by now.
     */
    private void sendAway() {
        LogFailure why =
                LogFailure.of(
                        LogError.RECONNECT,
                        "the group's coordinator lost contact with controllers");
        forEachRunning(coordinator -> coordinator.sendAway(why));
    }

    private void forEachRunning(Consumer<GroupCoordinator> action) {
        for (Place place : List.copyOf(places.values())) {
            place.running().filter(running -> !running.hasEnded()).ifPresent(action);
        }
    }
}
