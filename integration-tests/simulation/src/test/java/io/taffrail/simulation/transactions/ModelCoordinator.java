// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.decide.CoordinatorDecisions;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.group.Assignor;
import io.taffrail.testsupport.TestImages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Coordinator in one leader epoch. A former one still answers, but its log commits nothing more.
 */
final class ModelCoordinator {
    private static final MetadataImage OLD_IMAGE =
            with(MetadataImage.EMPTY, ModelCluster.INPUT_TOPIC, ModelCluster.INPUT.topicId(), 1);
    private static final MetadataImage IMAGE =
            with(
                    OLD_IMAGE,
                    ModelCluster.OUTPUT_TOPIC,
                    ModelCluster.OUTPUT,
                    ModelCluster.PARTITIONS);
    private static final int TICK_EVERY_MS = 5;
    private static final GroupTimeouts TIMEOUTS =
            new GroupTimeouts(15, 1, 1_000, Duration.ofDays(30).toMillis());
    private static final CoordinatorMemoryBudget ROOM =
            new CoordinatorMemoryBudget(new GroupLimits(Long.MAX_VALUE), 0, 0, 0);

    /** Speed of the wall clock: an hour passes in 30 ms, so closed writers are forgotten (T9). */
    private static final long WALL_SPEED = 120_000;

    private final ModelCluster cluster;
    private final ModelWorld world;
    private final BuggyDecisions bugs;
    private final List<ModelGroup.Batch> log;
    private final CommitQueue commits = new CommitQueue();
    private final Map<Long, Consumer<GroupPartitionPosition>> members =
            new TreeMap<>(); // by stream
    private CoordinatorState state;

    ModelCoordinator(ModelCluster cluster, int epoch, List<ModelGroup.Batch> log) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.bugs = new BuggyDecisions(world);
        this.log = new ArrayList<>(log);
        GroupTable table = GroupTable.EMPTY;
        for (ModelGroup.Batch batch : log) {
            for (GroupRecord record : batch.records()) {
                table = table.apply(record);
            }
        }
        this.state = CoordinatorState.begin(table, epoch, IMAGE, now(), TIMEOUTS);
    }

    private static MetadataImage with(
            MetadataImage image, String topic, TopicId id, int partitions) {
        MetadataImage next = image;
        for (MetadataChange change : TestImages.topic(topic, id, partitions, 1)) {
            next = next.apply(change);
        }
        return next;
    }

    private DecisionTime now() {
        long wallMs = world.nowMs() * WALL_SPEED;
        return new DecisionTime(world.nowMs(), wallMs, OptionalLong.of(wallMs));
    }

    /** Begins to work. The broker's metadata may be older than the output topic at first. */
    void start() {
        if (world.fault(5)) {
            decide(new CoordinatorEvent.MetadataChanged(OLD_IMAGE, false));
            world.after(
                    world.between(1, 30),
                    () -> decide(new CoordinatorEvent.MetadataChanged(IMAGE, true)));
        }
    }

    List<ModelGroup.Batch> log() {
        return log;
    }

    void committed(int end) {
        commits.committed(end);
    }

    void step() {
        if (world.nowMs() % TICK_EVERY_MS == 0) {
            decide(new CoordinatorEvent.Tick());
        }
        if (world.nowMs() % ModelWorld.ASK_EVERY_MS == 0
                && !world.has(TransactionBug.NO_RESEND_OF_MARKERS)) {
            state.table()
                    .writers()
                    .all()
                    .forEach((id, writer) -> sendMarkers(id, writer.unmarked()));
        }
    }

    /** Adds a member, and removes the others as if their sessions had ended. They do not notice. */
    void join(String memberId, Consumer<GroupPartitionPosition> assigned) {
        List.copyOf(members.keySet())
                .forEach(stream -> decide(new CoordinatorEvent.Heard(stream, List.of(), true)));
        members.clear();
        long stream = world.newId();
        members.put(stream, assigned);
        MemberJoinOptions terms =
                new MemberJoinOptions(
                        new TreeSet<>(List.of(ModelCluster.INPUT_TOPIC)),
                        10,
                        10,
                        GroupStart.EARLIEST,
                        Assignor.UNIFORM,
                        "",
                        "",
                        Optional.empty());
        decide(new CoordinatorEvent.Opened(stream, ModelCluster.GROUP, memberId, terms, List.of()));
    }

    /** Decides, and replies once the log is committed (G6). */
    void ask(CoordinatorEvent event, Consumer<CoordinatorReply> reply) {
        CoordinatorReply decided = decide(event, Optional.empty());
        whenCommitted(() -> reply.accept(decided));
    }

    void transact(
            Transaction request,
            List<TransactionPart> shares,
            Optional<LogFailure> failure,
            Consumer<Transaction.Outcome> reply) {
        CoordinatorEvent event =
                new CoordinatorEvent.Transact(
                        ModelCluster.GROUP,
                        request.writerId(),
                        request.number(),
                        request.values().toString(),
                        shares,
                        request.input().stream().toList(),
                        failure,
                        Optional.empty());
        Transaction.Outcome outcome = outcomeOf(decide(event, Optional.of(request)));
        whenCommitted(() -> {
            cluster.invariants().answered(request, outcome);
            reply.accept(outcome);
        });
    }

    private Transaction.Outcome outcomeOf(CoordinatorReply reply) {
        if (!(reply instanceof CoordinatorReply.Refused refused)) {
            return Transaction.Outcome.COMMITTED;
        }
        LogError error = refused.failure().error();
        boolean isAborted =
                error == LogError.TRANSACTION_ABORTED
                        || (error == LogError.UNKNOWN_PRODUCER
                                && world.has(TransactionBug.UNKNOWN_MEANS_ABORTED));
        return isAborted ? Transaction.Outcome.ABORTED : Transaction.Outcome.UNKNOWN;
    }

    private void decide(CoordinatorEvent event) {
        decide(event, Optional.empty());
    }

    private CoordinatorReply decide(CoordinatorEvent event, Optional<Transaction> request) {
        CoordinatorState before = state;
        CoordinatorResult decision =
                bugs.decide(
                        before,
                        event,
                        (seenState, seenEvent) ->
                                CoordinatorDecisions.decide(
                                        seenState, List.of(seenEvent), now(), TIMEOUTS, ROOM));
        state = decision.next();
        Optional<Transaction> committed =
                request.filter(each -> committedCount(state, each) > committedCount(before, each));
        write(decision.records(), event, committed);
        if (committed.isPresent()) {
            sendMarkers(committed.get().writerId(), ((CoordinatorEvent.Transact) event).shares());
        }
        decision.messages().forEach(this::deliver);
        decision.heartbeats()
                .forEach(stream -> decide(new CoordinatorEvent.Heard(stream, List.of(), false)));
        decision.queries()
                .forEach(query ->
                        decide(
                                new CoordinatorEvent.StartsFound(
                                        query,
                                        Map.of(
                                                0,
                                                Optional.of(
                                                        new LogPosition(
                                                                0, OptionalInt.empty()))))));
        return decision.replies().get(0);
    }

    private static int committedCount(CoordinatorState state, Transaction request) {
        return state.table()
                .writers()
                .find(request.writerId())
                .map(WriterEntry::committedCount)
                .orElse(0);
    }

    private void write(
            List<GroupRecord> records, CoordinatorEvent cause, Optional<Transaction> committed) {
        if (records.size() > 1
                && committed.isPresent()
                && world.has(TransactionBug.SPLIT_DECISION)) {
            log.add(new ModelGroup.Batch(records.subList(0, 1), cause, committed));
            log.add(
                    new ModelGroup.Batch(
                            records.subList(1, records.size()), cause, Optional.empty()));
        } else if (!records.isEmpty()) {
            log.add(new ModelGroup.Batch(records, cause, committed));
        }
    }

    private void deliver(MemberMessage message) {
        Consumer<GroupPartitionPosition> member = members.get(message.stream());
        if (message instanceof MemberMessage.Changed changed && member != null) {
            changed.assigned()
                    .forEach(progress ->
                            commits.whenCommitted(
                                    log.size(),
                                    () -> {
                                        cluster.invariants()
                                                .positionIs(progress.position().offset());
                                        member.accept(progress);
                                    }));
        }
    }

    private void whenCommitted(Runnable action) {
        commits.whenCommitted(
                world.has(TransactionBug.ANSWER_BEFORE_COMMIT) ? 0 : log.size(), action);
    }

    private void sendMarkers(long writerId, List<TransactionPart> shares) {
        shares.forEach(share ->
                whenCommitted(() -> sendMarker(new WriterTransactionPart(writerId, share))));
    }

    private void sendMarker(WriterTransactionPart marker) {
        ModelPartition partition = cluster.partition(marker.share().partition().partition());
        world.<WriterTransactionPart>request(
                reply -> partition.at(leader -> leader.mark(marker, () -> reply.accept(marker))),
                marked -> decide(new CoordinatorEvent.Marked(List.of(marked))));
    }
}
