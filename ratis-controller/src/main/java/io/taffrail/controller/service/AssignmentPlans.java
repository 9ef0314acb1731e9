// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.v1.BrokerBytes;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.PlanReassignmentRequest;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.controller.placement.BalancePlan;
import io.taffrail.controller.placement.DiskShortage;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.controller.placement.ReplicationFactorPlan;
import io.taffrail.controller.ratis.MeasuredSizesTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Answers clients' requests for a reassignment plan, which balances replicas or changes a topic's
 * replication factor. It only computes plans, and moves nothing. They are made one at a time,
 * because a large one takes seconds. Thread-safe.
 */
final class AssignmentPlans {
    private static final int MAX_REASSIGNMENTS = 10_000; // limit for one request

    private static final int MAX_WAITING = 16;

    private final Executor executor;
    private final Semaphore places = new Semaphore(MAX_WAITING);
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null); // guarded by this

    AssignmentPlans(Executor executor) {
        this.executor = executor;
    }

    /** Makes a plan after the earlier ones. Fails with OVERLOADED if too many wait. */
    synchronized CompletableFuture<PlanReassignmentResponse> plan(
            PlanAssignmentsRequest request, Supplier<MetadataImage> image) {
        if (!places.tryAcquire()) {
            return CompletableFuture.failedFuture(
                    StatusTranslator.toException(
                            LogFailure.of(
                                    LogError.OVERLOADED,
                                    MAX_WAITING
                                            + " plans wait at the active controller: try again later")));
        }
        CompletableFuture<PlanReassignmentResponse> plan =
                last.thenApplyAsync(
                        before -> {
                            try {
                                return make(request.getPlan(), sizes(request), image.get());
                            } catch (IllegalArgumentException e) {
                                throw ControllerCallErrors.malformed(e);
                            }
                        },
                        executor);
        last =
                plan.handle((result, failure) -> {
                    places.release();
                    return null;
                });
        return plan;
    }

    private static MeasuredSizes sizes(PlanAssignmentsRequest request) {
        return MeasuredSizesTranslator.toModel(request.getSizesList(), request.getDisksList());
    }

    private static PlanReassignmentResponse make(
            PlanReassignmentRequest request, MeasuredSizes sizes, MetadataImage image) {
        int most = request.getMaxReassignments();
        if (most < 0) {
            throw new IllegalArgumentException("max_reassignments " + most + " is negative");
        }
        int atMost = most == 0 ? MAX_REASSIGNMENTS : Math.min(most, MAX_REASSIGNMENTS);
        Set<TopicId> topics = topics(request, image);
        if (request.hasReplicationFactor()) {
            return withFactor(request.getReplicationFactor(), topics, atMost, image, sizes);
        }
        BalancePlan plan =
                BalancePlan.of(
                        image,
                        sizes,
                        partition -> topics.isEmpty() || topics.contains(partition.topicId()),
                        atMost);
        return response(plan.assignments(), plan.movedReplicas(), image)
                .addAllBrokers(plan.brokers().stream().map(AssignmentPlans::bytes).toList())
                .addAllWarnings(plan.warnings())
                .build();
    }

    private static BrokerBytes bytes(BalancePlan.BrokerBytes broker) {
        return BrokerBytes.newBuilder()
                .setBrokerId(broker.brokerId())
                .setBeforeBytes(broker.before())
                .setAfterBytes(broker.after())
                .setIncomingBytes(broker.copied())
                .build();
    }

    /**
     * Returns a plan for one topic. It cannot cover more topics, because the plan for the second
     * one would not count what the first one adds.
     */
    private static PlanReassignmentResponse withFactor(
            int factor, Set<TopicId> topics, int atMost, MetadataImage image, MeasuredSizes sizes) {
        if (topics.size() != 1 || factor < 1) {
            throw new IllegalArgumentException(
                    "replication_factor %d for %d topics: expected at least 1, for one topic"
                            .formatted(factor, topics.size()));
        }
        TopicImage topic = image.topic(topics.iterator().next()).orElseThrow();
        ReplicationFactorPlan plan =
                ReplicationFactorPlan.of(image, sizes, topic, factor, atMost)
                        .orElseThrow(() ->
                                StatusTranslator.toException(
                                        shortage(topic, factor, image, sizes)));
        List<BalancePlan.Assignment> assignments = plan.assignments();
        if (assignments.isEmpty() && topic.topic().grows()) {
            // It moves nothing, but tells the controllers that this factor is chosen (P11).
            assignments =
                    List.of(
                            new BalancePlan.Assignment(
                                    topic.topic().topicId(),
                                    0,
                                    topic.partitions().get(0).target()));
        }
        return response(assignments, plan.addedReplicas(), image)
                .setReplicationFactor(factor)
                .build();
    }

    /**
     * Returns the error for too few brokers with room. A factor above the number of registered
     * brokers is a mistake in the request. A factor above the number of available brokers is a
     * temporary problem.
     */
    private static LogFailure shortage(
            TopicImage topic, int factor, MetadataImage image, MeasuredSizes sizes) {
        int registered = image.brokers().size();
        if (factor > registered) {
            return LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "replication factor is %d, but the number of brokers is %d"
                                    .formatted(factor, registered))
                    .inField("replication_factor");
        }
        int takers = new ReplicaPlacer(image).takers();
        List<PartitionEntry> growing =
                topic.partitions().stream().filter(each -> each.target().size() < factor).toList();
        Optional<String> disks = DiskShortage.of(image, sizes, growing);
        if (takers >= factor && disks.isPresent()) {
            // Not DISK_FULL, which clients retry in silence until their timeout.
            return LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "the new replicas do not fit: "
                                    + disks.get()
                                    + ". Free disk space or add a broker, then try again")
                    .inField("replication_factor");
        }
        return LogFailure.of(
                        LogError.NOT_ENOUGH_REPLICAS,
                        "%d brokers can take replicas at present, but %d are needed%s"
                                .formatted(
                                        takers, factor, disks.map(text -> ": " + text).orElse("")))
                .with("in_sync", takers)
                .with("required", factor);
    }

    private static PlanReassignmentResponse.Builder response(
            List<BalancePlan.Assignment> assignments, int movedReplicas, MetadataImage image) {
        PlanReassignmentResponse.Builder response =
                PlanReassignmentResponse.newBuilder().setMovedReplicaCount(movedReplicas);
        for (BalancePlan.Assignment assignment : assignments) {
            response.addReassignments(
                    PartitionReassignment.newBuilder()
                            .setPartition(ref(assignment, image))
                            .setTarget(
                                    ReplicaAssignment.newBuilder()
                                            .addAllBrokerIds(assignment.brokerIds())));
        }
        return response;
    }

    private static Set<TopicId> topics(PlanReassignmentRequest request, MetadataImage image) {
        Set<TopicId> topics = new HashSet<>();
        for (String name : request.getTopicsList()) {
            TopicId id = image.topicIdsByName().get(name);
            if (id == null) {
                throw StatusTranslator.toException(
                        LogFailure.of(LogError.UNKNOWN_TOPIC, "there is no topic '" + name + "'")
                                .inField("topics"));
            }
            topics.add(id);
        }
        return topics;
    }

    private static PartitionRef ref(BalancePlan.Assignment assignment, MetadataImage image) {
        TopicId topicId = assignment.topicId();
        return PartitionRef.newBuilder()
                .setTopic(image.topic(topicId).orElseThrow().topic().name())
                .setTopicId(topicId.toString())
                .setPartition(assignment.partition())
                .build();
    }
}
