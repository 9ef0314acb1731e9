// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.grpc.Status;
import io.taffrail.api.internal.v1.HoldsRequest;
import io.taffrail.api.internal.v1.HoldsResponse;
import io.taffrail.api.internal.v1.PartitionHold;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Sends one request to all coordinators, which asks for the offsets that their queues and groups
 * still need (H1). The result is empty unless all answer, because any of them may have a queue on
 * any topic. Thread-safe.
 */
public final class RetentionHoldPoll {
    private static final Duration AT_MOST = Duration.ofSeconds(5);

    private final ClusterView cluster;
    private final Coordinators coordinators;
    private final TimeLimit limit;

    /** Way to the coordinators. */
    public interface Coordinators {
        /** Asks the coordinator of a partition of {@code __groups}. */
        CompletableFuture<HoldsResponse> ask(int partition, HoldsRequest request);
    }

    public RetentionHoldPoll(
            ClusterView cluster, Coordinators coordinators, ScheduledExecutorService timer) {
        this.cluster = cluster;
        this.coordinators = coordinators;
        this.limit = new TimeLimit(timer, AT_MOST);
    }

    /**
     * Completes with the holds of all coordinators, or with empty if one does not answer. Never
     * fails.
     *
     * <p>The controllers confirm the metadata first. Old metadata could lack {@code __groups}, or
     * lead to a deposed coordinator that does not know a new queue.
     */
    CompletableFuture<Optional<List<PartitionHold>>> ask(HoldsRequest request) {
        return limit.orElse(
                cluster.confirmed(AT_MOST)
                        .thenCompose(confirmed ->
                                confirmed
                                        // A restore creates __groups last (B11).
                                        .filter(image -> !image.tiers().backups().isCreating())
                                        .map(image -> askAll(image, request))
                                        .orElseGet(() ->
                                                CompletableFuture.completedFuture(
                                                        Optional.empty())))
                        .exceptionally(thrown -> Optional.empty()),
                Optional.empty());
    }

    private CompletableFuture<Optional<List<PartitionHold>>> askAll(
            MetadataImage image, HoldsRequest request) {
        List<CompletableFuture<HoldsResponse>> answers =
                image.topic(TopicEntry.GROUPS).stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(each -> askOne(image, each.partition(), request))
                        .toList();
        return CombinedFutures.list(answers)
                .thenApply(all ->
                        Optional.of(
                                all.stream()
                                        .flatMap(each -> each.getHoldsList().stream())
                                        .toList()));
    }

    /**
     * Lets a coordinator of 1.1, which does not know the request, hold nothing. Otherwise retention
     * would stand still in the whole cluster for as long as an upgrade lasts.
     */
    private CompletableFuture<HoldsResponse> askOne(
            MetadataImage image, int partition, HoldsRequest request) {
        return coordinators
                .ask(partition, request)
                .exceptionallyCompose(thrown ->
                        image.featureLevel() < FeatureLevel.HOLDS
                                        && Status.fromThrowable(thrown).getCode()
                                                == Status.Code.INVALID_ARGUMENT
                                ? CompletableFuture.completedFuture(
                                        HoldsResponse.getDefaultInstance())
                                : CompletableFuture.failedFuture(thrown));
    }
}
