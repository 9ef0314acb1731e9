// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.cluster.MetadataChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Active controller whose answers a test chooses. Without a choice, it never answers. Thread-safe.
 */
public final class FakeActiveController implements ControllerRequests {
    private volatile PlanAssignmentsRequest planned = PlanAssignmentsRequest.getDefaultInstance();
    private final List<AdministerRequest> administered = new CopyOnWriteArrayList<>();
    private volatile Function<AdministerRequest, CompletableFuture<AdministerResponse>>
            administering = request -> new CompletableFuture<>();
    private volatile Supplier<CompletableFuture<AllocateProducerIdsResponse>> allocating =
            CompletableFuture::new;
    private volatile Supplier<CompletableFuture<DescribeQuorumResponse>> describing =
            CompletableFuture::new;
    private volatile Function<ChangeQuorumRequest, CompletableFuture<ChangeQuorumResponse>>
            changing = request -> new CompletableFuture<>();

    public void onChangeQuorum(Function<ChangeQuorumRequest, ChangeQuorumResponse> answer) {
        changing = answer.andThen(CompletableFuture::completedFuture);
    }

    public void onAdminister(
            Function<AdministerRequest, CompletableFuture<AdministerResponse>> answer) {
        administering = answer;
    }

    /** Answers each change with these changes of the metadata. */
    public void willChange(MetadataChange... changes) {
        willAnswer(
                AdministerResponse.newBuilder()
                        .addAllChanges(MetadataTranslator.toProtos(List.of(changes)))
                        .build());
    }

    /** Answers each change with this response. */
    public void willAnswer(AdministerResponse response) {
        onAdminister(request -> CompletableFuture.completedFuture(response));
    }

    /** Fails each change. */
    public void willFail(RuntimeException failure) {
        onAdminister(request -> CompletableFuture.failedFuture(failure));
    }

    public void onAllocateProducerIds(
            Supplier<CompletableFuture<AllocateProducerIdsResponse>> answer) {
        allocating = answer;
    }

    public void onDescribeQuorum(Supplier<CompletableFuture<DescribeQuorumResponse>> answer) {
        describing = answer;
    }

    /** Returns all requests, in order. */
    public List<AdministerRequest> administered() {
        return administered;
    }

    @Override
    public CompletableFuture<AdministerResponse> administer(
            AdministerRequest request, Duration atMost) {
        administered.add(request);
        return administering.apply(request);
    }

    @Override
    public CompletableFuture<Long> nextProducerId(Duration atMost) {
        return allocating.get().thenApply(AllocateProducerIdsResponse::getFirstProducerId);
    }

    @Override
    public CompletableFuture<AllocateProducerIdsResponse> allocateProducerIds(Duration atMost) {
        return allocating.get();
    }

    @Override
    public CompletableFuture<PlanReassignmentResponse> planReassignment(
            PlanAssignmentsRequest request, Duration atMost) {
        planned = request;
        return CompletableFuture.completedFuture(
                PlanReassignmentResponse.newBuilder()
                        .setMovedReplicaCount(request.getPlan().getTopicsCount())
                        .build());
    }

    /** Returns the last request for a plan. */
    public PlanAssignmentsRequest planned() {
        return planned;
    }

    @Override
    public CompletableFuture<DescribeQuorumResponse> describeQuorum(Duration atMost) {
        return describing.get();
    }

    @Override
    public CompletableFuture<ChangeQuorumResponse> changeQuorum(
            ChangeQuorumRequest request, Duration atMost) {
        return changing.apply(request);
    }
}
