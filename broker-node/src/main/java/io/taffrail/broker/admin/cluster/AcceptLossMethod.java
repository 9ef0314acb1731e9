// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.grpc.Deadline;
import io.taffrail.api.internal.v1.AcceptLosses;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.v1.AcceptLossRequest;
import io.taffrail.api.v1.AcceptLossResponse;
import io.taffrail.broker.admin.health.PartitionLoss;
import io.taffrail.broker.admin.health.StorageMethod;
import io.taffrail.broker.admin.health.StorageReports;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.TopicNames;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Serves AdminService.AcceptLoss, with which an operator accepts that partitions may have lost
 * acknowledged records. This broker selects the partitions, and the active controller decides.
 */
public final class AcceptLossMethod {
    private static final Duration AT_MOST = Duration.ofSeconds(45);
    private static final Duration CATCH_UP = Duration.ofSeconds(2);

    private final ClusterView view;
    private final ControllerRequests controller;
    private final StorageReports storage;
    private final ScheduledExecutorService executor;

    public AcceptLossMethod(
            ClusterView view,
            ControllerRequests controller,
            StorageReports storage,
            ScheduledExecutorService executor) {
        this.view = view;
        this.controller = controller;
        this.storage = storage;
        this.executor = executor;
    }

    public CompletableFuture<AcceptLossResponse> accept(AcceptLossRequest request) {
        if (!request.getAllTopics()) {
            TopicNames.requireName(request.getTopic());
        } else if (!request.getTopic().isEmpty() || request.getPartitionsCount() > 0) {
            throw InvalidArgument.of(
                    "all_topics", "must not be set together with topic or partitions");
        }
        // The rest of the client's time is for the answer about leaders that are still at work.
        Duration atMost = CallDeadline.part(75, AT_MOST);
        Deadline deadline = Deadline.after(atMost.toNanos(), TimeUnit.NANOSECONDS);
        return view.catchUp(CATCH_UP)
                .thenComposeAsync(
                        image ->
                                accept(select(request, image), request.getValidateOnly(), deadline),
                        executor);
    }

    /** Returns the partitions without a leader last, because they may be refused in each call. */
    private static List<PartitionLoss> select(AcceptLossRequest request, MetadataImage image) {
        NoMetadataError.refuse(image);
        BitSet numbers = new BitSet();
        if (!request.getAllTopics()) {
            TopicImage topic =
                    image.topic(request.getTopic())
                            .orElseThrow(() ->
                                    TopicNames.unknown(
                                            image, request.getTopic(), Optional.empty()));
            for (int number : request.getPartitionsList()) {
                InvalidArgument.unlessWithin(
                        0, number, topic.partitions().size() - 1, "partitions");
                numbers.set(number);
            }
        }
        return PartitionLoss.in(image).stream()
                .filter(loss -> request.getAllTopics() || loss.topic().equals(request.getTopic()))
                .filter(loss -> numbers.isEmpty() || numbers.get(loss.entry().partition()))
                .sorted(Comparator.comparing(loss -> loss.entry().lacksCompleteReplica()))
                .toList();
    }

    private CompletableFuture<AcceptLossResponse> accept(
            List<PartitionLoss> all, boolean validateOnly, Deadline deadline) {
        List<PartitionLoss> losses = all.stream().limit(StorageMethod.MAX_PARTITIONS).toList();
        AcceptLosses.Builder change = AcceptLosses.newBuilder().setValidateOnly(validateOnly);
        losses.forEach(loss -> change.addPartitions(loss.ref()));
        AcceptLossResponse.Builder response =
                AcceptLossResponse.newBuilder().setRemainingCount(all.size() - losses.size());
        LossResults results = new LossResults(view, storage, executor, validateOnly, deadline);
        return controller
                .administer(
                        AdministerRequest.newBuilder().setAcceptLosses(change).build(),
                        Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)))
                .thenCompose(decided -> results.of(losses, decided.getOutcomesList()))
                .thenApply(found -> response.addAllResults(found).build());
    }
}
