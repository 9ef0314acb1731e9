// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.broker.replication.tier.TierLeadership;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.MissingTopicErrors;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Lookup of partition leaders in the metadata. Waits where that may help: for newer metadata (P14),
 * and for a log that is being opened.
 */
public final class PartitionFinder implements PartitionLocator {
    private static final Duration WAIT_FOR_LEADER = Duration.ofSeconds(2);
    private static final Duration WAIT_FOR_CONTROLLER = Duration.ofSeconds(1);

    private final AtomicInteger waiting = new AtomicInteger();
    private final int brokerId;
    private final ClusterView cluster;
    private final ReplicaSupervisor replicas;
    private final long maxWaiting;
    private volatile LogFailure closed;

    public PartitionFinder(
            int brokerId, ClusterView cluster, ReplicaSupervisor replicas, MemoryPlan memory) {
        this.brokerId = brokerId;
        this.cluster = cluster;
        this.replicas = replicas;
        this.maxWaiting = memory.maxWaitingLookups();
    }

    /** Fails all later lookups with {@code why}, because the broker stops. */
    public void close(LogFailure why) {
        closed = why;
    }

    @Override
    public CompletableFuture<PartitionLookup> find(PartitionQuery query) {
        MetadataImage image = cluster.image();
        Optional<PartitionEntry> known = partition(query, image);
        if (closed != null) {
            return CompletableFuture.completedFuture(new PartitionLookup.Failed(closed));
        }
        if (known.isPresent() && isReady(query, image)) {
            return CompletableFuture.completedFuture(lookUp(query, image));
        }
        if (waiting.get() >= maxWaiting) {
            return CompletableFuture.completedFuture(
                    failed(
                            LogError.OVERLOADED,
                            maxWaiting
                                    + " requests wait for unknown partitions or epochs, as many as this node's heap (-Xmx) allows"));
        }
        CompletableFuture<PartitionLookup> later = findLater(query, known.isPresent());
        waiting.incrementAndGet();
        return later.whenComplete((lookup, thrown) -> waiting.decrementAndGet());
    }

    @Override
    public Optional<ReadableReplica> servingFollower(TopicPartition partition, int leaderEpoch) {
        return replicas.replica(partition.topicId(), partition.partition())
                .flatMap(LocalReplica::follower)
                .map(FollowerReplica::reads)
                .filter(reads -> reads.leaderEpoch() == leaderEpoch && reads.ended().isEmpty());
    }

    private CompletableFuture<PartitionLookup> findLater(PartitionQuery query, boolean known) {
        if (!known) {
            return cluster.confirmed(WAIT_FOR_CONTROLLER)
                    .thenApply(confirmed ->
                            confirmed
                                    .map(newer -> lookUp(query, newer))
                                    .orElseGet(() -> lookUpUnconfirmed(query)));
        }

        return cluster.await(newer -> isReady(query, newer), WAIT_FOR_LEADER)
                .thenCompose(newer -> lookUpEpoch(query, newer));
    }

    /** Returns whether a wait for newer metadata is over. */
    private boolean isReady(PartitionQuery query, MetadataImage image) {
        if (query.leaderEpoch().isEmpty() && partition(query, image).isEmpty()) {
            return true; // it was deleted
        }
        return knowsEpoch(query, image)
                && partition(query, image).filter(this::isBeingOpened).isEmpty();
    }

    /**
     * Returns whether this broker leads the partition, but its replica does not have that role yet.
     * This is so while the log is opened, and while newer metadata is applied. An image is
     * published after both, so a wait for the next image ends in time.
     */
    private boolean isBeingOpened(PartitionEntry partition) {
        if (!partition.isLedBy(brokerId)) {
            return false;
        }
        Optional<LocalReplica> replica =
                replicas.replica(partition.topicId(), partition.partition());
        return replica.flatMap(LocalReplica::leader).isEmpty()
                && replica.flatMap(LocalReplica::unavailable).isEmpty();
    }

    private static boolean knowsEpoch(PartitionQuery query, MetadataImage image) {
        int wanted = query.leaderEpoch().orElse(0);
        return partition(query, image).filter(entry -> entry.leaderEpoch() >= wanted).isPresent();
    }

    /**
     * Looks up a partition after the wait for its epoch. If the epoch did not arrive, the
     * controller decides whether it is "not here yet", so that clients retry, or "never existed",
     * so that they must not. The controller is asked after the wait, not before. Otherwise a
     * controller that was replaced and does not know it yet could confirm old metadata.
     */
    private CompletableFuture<PartitionLookup> lookUpEpoch(
            PartitionQuery query, MetadataImage newer) {
        if (knowsEpoch(query, newer)) {
            return CompletableFuture.completedFuture(lookUp(query, newer));
        }
        return cluster.confirmed(WAIT_FOR_CONTROLLER)
                .thenApply(confirmed ->
                        confirmed.isPresent()
                                ? neverHadEpoch(query, confirmed.get())
                                        .orElseGet(() -> lookUp(query, cluster.image()))
                                : lookUpUnconfirmed(query));
    }

    /**
     * Looks up a partition while no controller answers. A partition that this broker does not know
     * may have been created since its last contact with a controller. Clients stop retrying after
     * UNKNOWN_TOPIC, so they get another error then.
     */
    private PartitionLookup lookUpUnconfirmed(PartitionQuery query) {
        MetadataImage image = cluster.image();
        if (partition(query, image).isPresent() || image.brokers().isEmpty()) {
            return lookUp(query, image);
        }
        return failed(
                LogError.LEADER_UNKNOWN,
                "no controller has confirmed this broker's metadata, which says: "
                        + unknown(query, image));
    }

    /** Returns the final error for an epoch that is newer than the partition's newest. */
    private static Optional<PartitionLookup> neverHadEpoch(
            PartitionQuery query, MetadataImage confirmed) {
        return partition(query, confirmed)
                .filter(entry -> !knowsEpoch(query, confirmed))
                .map(entry ->
                        failed(
                                LogError.UNKNOWN_TOPIC,
                                named(query)
                                        + " is in leader epoch "
                                        + entry.leaderEpoch()
                                        + " and never had epoch "
                                        + query.leaderEpoch().getAsInt()
                                        + ", which the request contains: perhaps the topic"
                                        + " was deleted and created again"));
    }

    private static Optional<PartitionEntry> partition(PartitionQuery query, MetadataImage image) {
        return topic(query, image).flatMap(topic -> topic.partition(query.partition()));
    }

    private static Optional<TopicImage> topic(PartitionQuery query, MetadataImage image) {
        return image.topic(query.topic())
                .filter(topic -> query.topicId().map(topic.topic().topicId()::equals).orElse(true));
    }

    private PartitionLookup lookUp(PartitionQuery query, MetadataImage image) {
        if (closed != null) {
            return new PartitionLookup.Failed(closed);
        }
        Optional<PartitionEntry> known = partition(query, image);
        if (known.isEmpty()) {
            return new PartitionLookup.Failed(
                    MissingTopicErrors.failure(image, unknown(query, image)));
        }
        PartitionEntry partition = known.get();
        if (partition.leaderEpoch() < query.leaderEpoch().orElse(0)) {
            return failed(
                    LogError.LEADER_UNKNOWN,
                    "this broker has no metadata yet about leader epoch "
                            + query.leaderEpoch().getAsInt()
                            + " of "
                            + named(query));
        }
        if (partition.leader().isEmpty()) {
            return leaderless(named(query) + " has no leader at present", partition);
        }
        int leader = partition.leader().getAsInt();
        return leader == brokerId ? here(query, partition) : elsewhere(query, partition, image);
    }

    private PartitionLookup here(PartitionQuery query, PartitionEntry partition) {
        Optional<LocalReplica> replica =
                replicas.replica(partition.topicId(), partition.partition());
        Optional<LeaderReplica> leader = replica.flatMap(LocalReplica::leader);
        if (leader.isPresent()) {
            return new PartitionLookup.Here(leader.get());
        }
        String why =
                replica.flatMap(LocalReplica::unavailable)
                        .or(() ->
                                replica.flatMap(LocalReplica::tier)
                                        .flatMap(ReplicaTier::leadership)
                                        .flatMap(TierLeadership::obstacle))
                        .orElse(
                                cluster.image()
                                                .tiers()
                                                .backups()
                                                .unfilledOf(
                                                        partition.topicId(), partition.partition())
                                                .isPresent()
                                        ? "its records are being restored"
                                        : "its log is being opened");
        return leaderless(named(query) + " cannot be served: " + why, partition);
    }

    private PartitionLookup elsewhere(
            PartitionQuery query, PartitionEntry partition, MetadataImage image) {
        int leader = partition.leader().getAsInt();
        Optional<HostPort> address = image.broker(leader).flatMap(BrokerEntry::apiAddress);
        if (address.isEmpty()) {
            return leaderless(
                    named(query) + " is led by broker " + leader + ", whose address is unknown",
                    partition);
        }
        return new PartitionLookup.Elsewhere(
                new TopicPartition(query.topic(), partition.topicId(), partition.partition()),
                leader,
                address.get(),
                partition.leaderEpoch());
    }

    private static PartitionLookup leaderless(String message, PartitionEntry partition) {
        return new PartitionLookup.Failed(
                LogFailure.of(LogError.LEADER_UNKNOWN, message)
                        .with("leader_epoch", partition.leaderEpoch()));
    }

    private static PartitionLookup failed(LogError error, String message) {
        return new PartitionLookup.Failed(LogFailure.of(error, message));
    }

    private static String unknown(PartitionQuery query, MetadataImage image) {
        Optional<TopicImage> named = image.topic(query.topic());
        if (named.isEmpty()) {
            return "there is no topic '" + query.topic() + "'";
        }
        if (topic(query, image).isEmpty()) {
            return "topic '"
                    + query.topic()
                    + "' is "
                    + named.get().topic().topicId()
                    + ", not "
                    + query.topicId().orElseThrow()
                    + ": it was deleted and created again";
        }
        return "topic '"
                + query.topic()
                + "' has "
                + named.get().partitions().size()
                + " partitions, and no partition "
                + query.partition();
    }

    private static String named(PartitionQuery query) {
        return query.topic() + "-" + query.partition();
    }
}
