// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Context;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PlanReassignmentRequest;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.Partitioner;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicSetting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages {@code __groups}, the internal topic that holds the state of all consumer groups, queues
 * and transactions. It says which partition holds a group, creates the topic when it is first
 * needed, and adds replicas once there are enough brokers. Thread-safe.
 */
public final class GroupTopic {
    private static final Logger LOG = LoggerFactory.getLogger(GroupTopic.class);

    static final String NAME = TopicEntry.GROUPS;

    /** Number of partitions. It never changes, because it decides where a group is. */
    public static final int PARTITIONS = 32;

    private static final int REPLICAS = 3;
    private static final Duration AT_MOST = Duration.ofSeconds(10);
    private static final Duration REVIEW = Duration.ofSeconds(10);

    /** Settings with which the topic is created. */
    public static final Map<String, String> CONFIGS =
            Map.of(
                    TopicSetting.CLEANUP_POLICY.key(), "compact",
                    TopicSetting.SEGMENT_BYTES.key(), String.valueOf(16 << 20),
                    TopicSetting.MAX_MESSAGE_BYTES.key(), String.valueOf(GroupLog.MAX_BATCH_BYTES),
                    TopicSetting.UNCLEAN_LEADER_ELECTION_ENABLE.key(), "false",
                    TopicSetting.FLUSH.key(), "commit",
                    TopicSetting.TIMESTAMP.key(), "create");

    private final ClusterView cluster;
    private final ControllerRequests controller;
    private final Clock clock;
    private long reviewedNanos; // for the thread that adds replicas
    private Optional<CompletableFuture<Void>> creation = Optional.empty(); // guarded by this

    public GroupTopic(ClusterView cluster, ControllerRequests controller, Clock clock) {
        this.clock = clock;
        this.reviewedNanos = clock.nanoTime();
        this.cluster = cluster;
        this.controller = controller;
    }

    /** Returns the partition that holds a group. */
    public static int partitionOf(String groupId) {
        return Partitioner.partitionOf(groupId.getBytes(UTF_8), PARTITIONS);
    }

    public static PartitionQuery query(int partition) {
        return query(partition, OptionalInt.empty());
    }

    public static PartitionQuery query(int partition, OptionalInt leaderEpoch) {
        return new PartitionQuery(NAME, partition, Optional.empty(), leaderEpoch);
    }

    /**
     * Returns the answer of a cluster that has no groups because it lacks the topic. Fails instead
     * if this broker has no metadata yet.
     */
    public <T> CompletableFuture<T> answerWithout(T answer) {
        if (cluster.image().tiers().backups().isCreating()) { // the positions come last (B11)
            return CompletableFuture.failedFuture(
                    StatusTranslator.toException(
                            LogFailure.of(
                                    LogError.LEADER_UNKNOWN, "the cluster is being restored")));
        }
        return NoMetadataError.isIn(cluster.image()) || exists() // the metadata has just arrived
                ? CompletableFuture.failedFuture(
                        StatusTranslator.toException(NoMetadataError.failure()))
                : CompletableFuture.completedFuture(answer);
    }

    /** Returns whether this broker knows the topic. */
    public boolean exists() {
        return cluster.image().topic(NAME).isPresent();
    }

    /**
     * Creates the topic if it does not exist. Completes when this broker knows it. Fails with a
     * {@link io.grpc.StatusRuntimeException}.
     */
    public synchronized CompletableFuture<Void> create() {
        if (exists()) {
            return CompletableFuture.completedFuture(null);
        }
        if (creation.filter(running -> !running.isDone()).isEmpty()) {
            // Other members wait for it too, so it must not end with this one's call.
            Context caller = Context.ROOT.attach();
            try {
                creation = Optional.of(createNow());
            } finally {
                Context.ROOT.detach(caller);
            }
        }
        return creation.get().copy();
    }

    private CompletableFuture<Void> createNow() {
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(NAME)
                        .setPartitionCount(PARTITIONS)
                        .setReplicationFactor(replicas())
                        .putAllConfigs(CONFIGS)
                        .build();
        return controller
                .administer(AdministerRequest.newBuilder().setCreateTopic(request).build(), AT_MOST)
                .thenAccept(created -> {})
                .exceptionallyCompose(thrown ->
                        existsAlready(thrown)
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(thrown))
                .thenCompose(
                        created -> cluster.await(image -> image.topic(NAME).isPresent(), AT_MOST))
                .thenAccept(image -> {});
    }

    private static boolean existsAlready(Throwable thrown) {
        return StatusTranslator.fromException(thrown)
                .filter(failure -> failure.error() == LogError.TOPIC_EXISTS)
                .isPresent();
    }

    /**
     * Adds replicas if the topic has fewer than three and there are enough brokers by now (G15).
     * Called often, on one thread of the broker that leads partition 0.
     */
    void addReplicas() {
        long nanos = clock.nanoTime();
        if (nanos - reviewedNanos < REVIEW.toNanos()) {
            return;
        }
        reviewedNanos = nanos;
        boolean fewer =
                cluster.image().topic(NAME).stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(partition -> partition.replicas().size() < REPLICAS);
        if (!fewer || replicas() < REPLICAS) {
            return;
        }
        PlanReassignmentRequest request =
                PlanReassignmentRequest.newBuilder()
                        .addTopics(NAME)
                        .setReplicationFactor(REPLICAS)
                        .build();
        var _ =
                controller
                        .planReassignment(
                                PlanAssignmentsRequest.newBuilder().setPlan(request).build(),
                                AT_MOST)
                        .thenCompose(plan -> reassign(plan.getReassignmentsList()))
                        .exceptionally(thrown -> {
                            LOG.warn(
                                    "cannot add replicas to {}, which holds the consumer"
                                            + " groups; trying again",
                                    NAME,
                                    thrown);
                            return null;
                        });
    }

    private CompletableFuture<Void> reassign(List<PartitionReassignment> plan) {
        if (plan.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        LOG.info("adding replicas to {}, so that it has {}", NAME, REPLICAS);
        return controller
                .administer(
                        AdministerRequest.newBuilder()
                                .setReassignPartitions(
                                        ReassignPartitionsRequest.newBuilder()
                                                .addAllReassignments(plan))
                                .build(),
                        AT_MOST)
                .thenAccept(done -> {});
    }

    /**
     * Returns the number of replicas that the brokers which are alive can hold, at most three.
     * Those that are being decommissioned do not count, so that an operator can shrink the cluster.
     */
    private int replicas() {
        long alive =
                cluster.image().brokers().stream()
                        .filter(broker -> broker.active() && !broker.decommissioning())
                        .count();
        return (int) Math.max(1, Math.min(REPLICAS, alive));
    }
}
