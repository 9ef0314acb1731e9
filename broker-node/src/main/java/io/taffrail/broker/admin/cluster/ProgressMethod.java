// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.DescribeProgressRequest;
import io.taffrail.api.internal.v1.DescribeProgressResponse;
import io.taffrail.api.internal.v1.FollowerProgress;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.internal.v1.ProgressServiceGrpc;
import io.taffrail.api.internal.v1.ProgressTarget;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.requests.ProgressDescriptions;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Serves ProgressService, which tells other brokers the state of the partitions that this broker
 * leads: their offsets, sizes and traffic, and the lag of each follower.
 */
public final class ProgressMethod {
    /**
     * Maximum time to look up a partition. After that, the response leaves it out, as if another
     * broker led it.
     */
    private static final Duration AT_MOST = Duration.ofMillis(500);

    private static final int MAX_PARTITIONS = 10_000;

    private final ClusterView view;
    private final PartitionLocator partitions;
    private final ScheduledExecutorService executor;

    /**
     * Creates the service.
     *
     * @param executor looks the partitions up, because a request may name many
     */
    public ProgressMethod(
            ClusterView view, PartitionLocator partitions, ScheduledExecutorService executor) {
        this.view = view;
        this.partitions = partitions;
        this.executor = executor;
    }

    public ServerServiceDefinition service() {
        return MethodDefinitions.service(
                ProgressServiceGrpc.getServiceDescriptor(),
                List.of(
                        MethodDefinitions.unary(
                                ProgressServiceGrpc.getDescribeProgressMethod(),
                                request ->
                                        CompletableFuture.completedFuture(request)
                                                .thenComposeAsync(
                                                        this::describe,
                                                        Context.current()
                                                                .fixedContextExecutor(executor)))));
    }

    /**
     * Returns the progress of the partitions that this broker leads, and leaves out the others.
     * Also called by this broker itself.
     */
    CompletableFuture<DescribeProgressResponse> describe(DescribeProgressRequest request) {
        InvalidArgument.unlessWithin(1, request.getPartitionsCount(), MAX_PARTITIONS, "partitions");
        List<CompletableFuture<Optional<PartitionProgress>>> found = new ArrayList<>();
        for (ProgressTarget target : request.getPartitionsList()) {
            found.add(find(target));
        }
        return CompletableFuture.allOf(found.toArray(new CompletableFuture<?>[0]))
                .thenApply(all -> {
                    DescribeProgressResponse.Builder response =
                            DescribeProgressResponse.newBuilder();
                    found.forEach(one -> one.join().ifPresent(response::addPartitions));
                    return response.build();
                });
    }

    private CompletableFuture<Optional<PartitionProgress>> find(ProgressTarget target) {
        TopicId topicId = TopicIdTranslator.toModel(target.getTopicId());
        return view.image()
                .topic(topicId)
                .map(topic ->
                        new PartitionQuery(
                                topic.topic().name(),
                                target.getPartition(),
                                Optional.of(topicId),
                                OptionalInt.empty()))
                .map(query -> partitions.find(query).thenApply(lookup -> progress(target, lookup)))
                .map(found -> new TimeLimit(executor, AT_MOST).orElse(found, Optional.empty()))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private static Optional<PartitionProgress> progress(
            ProgressTarget target, PartitionLookup lookup) {
        return lookup instanceof PartitionLookup.Here here
                ? Optional.of(progress(target, here.leader()))
                : Optional.empty();
    }

    /**
     * Returns the progress of a partition. Reads the log start first and the log end last, so that
     * the offsets are consistent while the log grows.
     */
    private static PartitionProgress progress(ProgressTarget target, PartitionLeader leader) {
        PartitionProgress.Builder progress =
                PartitionProgress.newBuilder()
                        .setTopicId(target.getTopicId())
                        .setPartition(target.getPartition())
                        .setLeaderEpoch(leader.leaderEpoch())
                        .setLogStartOffset(leader.logStartOffset());
        leader.tier()
                .flatMap(ReplicaTier::leadership)
                .ifPresent(
                        uploads -> progress.setTier(ProgressDescriptions.of(uploads.progress())));
        leader.highWatermark().ifPresent(progress::setHighWatermark);
        for (LeaderState.FollowerPosition follower : leader.followers()) {
            progress.addFollowers(
                    FollowerProgress.newBuilder()
                            .setBrokerId(follower.brokerId())
                            .setAcknowledgedOffset(follower.acknowledged())
                            .setLagBytes(leader.logBytes(follower.acknowledged()))
                            .setLagMs(TimeUnit.NANOSECONDS.toMillis(follower.behindNanos())));
        }
        return progress.setLogEndOffset(leader.logEndOffset())
                .setReceivedBytes(leader.traffic().receivedBytes())
                .setServedBytes(leader.traffic().servedBytes())
                .setLogBytes(leader.logBytes(leader.localStartOffset()))
                .build();
    }
}
