// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.AllocateProducerIdsRequest;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ControllerServiceGrpc.ControllerServiceFutureStub;
import io.taffrail.api.internal.v1.DescribeControllersRequest;
import io.taffrail.api.internal.v1.DescribeControllersResponse;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.internal.v1.PlanAssignmentsResponse;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.api.transport.UnsentCalls;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Client of the active controller. It looks for that controller if it is unknown. Thread-safe. */
public final class ControllerClient implements ControllerRequests {
    private static final Duration BACK_OFF = Duration.ofMillis(50);

    private final ControllerChannels channels;
    private final ClusterView cluster;
    private final Clock clock;
    private final ScheduledExecutorService timer;

    public ControllerClient(
            ControllerChannels channels,
            ClusterView cluster,
            Clock clock,
            ScheduledExecutorService timer) {
        this.channels = channels;
        this.cluster = cluster;
        this.clock = clock;
        this.timer = timer;
    }

    @Override
    public CompletableFuture<AdministerResponse> administer(
            AdministerRequest request, Duration atMost) {
        long deadline = clock.nanoTime() + atMost.toNanos();
        return ask(stub -> stub.administer(request), deadline)
                .thenCompose(response -> inEffect(response, deadline));
    }

    /**
     * Waits until the change is in effect on this broker, so that a client that reads through this
     * broker sees its own change.
     */
    private CompletableFuture<AdministerResponse> inEffect(
            AdministerResponse response, long deadline) {
        if (!response.hasVersion()) {
            return CompletableFuture.completedFuture(response);
        }
        MetadataVersion version =
                new MetadataVersion(
                        response.getVersion().getTerm(), response.getVersion().getIndex());
        return cluster.await(version, remaining(deadline)).thenApply(image -> response);
    }

    @Override
    public CompletableFuture<Long> nextProducerId(Duration atMost) {
        AllocateProducerIdsRequest request =
                AllocateProducerIdsRequest.newBuilder().setEmptyBlock(true).build();
        return ask(stub -> stub.allocateProducerIds(request), clock.nanoTime() + atMost.toNanos())
                .thenApply(AllocateProducerIdsResponse::getFirstProducerId);
    }

    @Override
    public CompletableFuture<AllocateProducerIdsResponse> allocateProducerIds(Duration atMost) {
        return ask(
                stub -> stub.allocateProducerIds(AllocateProducerIdsRequest.getDefaultInstance()),
                clock.nanoTime() + atMost.toNanos());
    }

    @Override
    public CompletableFuture<DescribeQuorumResponse> describeQuorum(Duration atMost) {
        return ask(
                        stub ->
                                stub.describeControllers(
                                        DescribeControllersRequest.getDefaultInstance()),
                        clock.nanoTime() + atMost.toNanos())
                .thenApply(DescribeControllersResponse::getQuorum);
    }

    @Override
    public CompletableFuture<ChangeQuorumResponse> changeQuorum(
            ChangeQuorumRequest request, Duration atMost) {
        long deadline = clock.nanoTime() + atMost.toNanos();
        return askOn(
                channel ->
                        QuorumServiceGrpc.newFutureStub(channel)
                                .withDeadline(channels.deadlineAfter(remaining(deadline)))
                                .changeQuorum(request),
                deadline);
    }

    @Override
    public CompletableFuture<PlanReassignmentResponse> planReassignment(
            PlanAssignmentsRequest request, Duration atMost) {
        return ask(stub -> stub.planAssignments(request), clock.nanoTime() + atMost.toNanos())
                .thenApply(PlanAssignmentsResponse::getPlan);
    }

    private Duration remaining(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - clock.nanoTime()));
    }

    private <R> CompletableFuture<R> ask(
            Function<ControllerServiceFutureStub, ListenableFuture<R>> call, long deadline) {
        return askOn(
                channel ->
                        call.apply(
                                ControllerServiceGrpc.newFutureStub(channel)
                                        .withDeadline(channels.deadlineAfter(remaining(deadline)))),
                deadline);
    }

    private <R> CompletableFuture<R> askOn(
            Function<ManagedChannel, ListenableFuture<R>> call, long deadline) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        attempt(call, deadline, answer);
        return answer;
    }

    private <R> void attempt(
            Function<ManagedChannel, ListenableFuture<R>> call,
            long deadline,
            CompletableFuture<R> answer) {
        int controller = channels.next();
        GrpcFutures.whenDone(
                call.apply(channels.channel(controller)),
                response -> {
                    channels.isActive(controller);
                    answer.complete(response);
                },
                failure -> {
                    if (mayAskAnother(controller, failure, deadline)) {
                        attemptLater(call, deadline, answer);
                    } else {
                        answer.completeExceptionally(told(failure));
                    }
                });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the result goes to answer
    private <R> void attemptLater(
            Function<ManagedChannel, ListenableFuture<R>> call,
            long deadline,
            CompletableFuture<R> answer) {
        // In the caller's context, so that the attempts end with a call that is cancelled.
        timer.schedule(
                Context.current().wrap(() -> attempt(call, deadline, answer)),
                BACK_OFF.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /**
     * Returns whether another controller may be asked. This one must surely have done nothing,
     * because it is not the active one or was not reached.
     */
    private boolean mayAskAnother(int controller, Throwable failure, long deadline) {
        Optional<LogFailure> said = StatusTranslator.fromException(failure);
        if (isItsOwnAnswer(failure)
                || (said.isPresent() && said.get().error() != LogError.NOT_CONTROLLER)) {
            return false;
        }
        channels.isNotActive(controller, said);
        return (said.isPresent() || UnsentCalls.isUnsent(failure))
                && deadline - clock.nanoTime() > BACK_OFF.toNanos();
    }

    /**
     * Returns whether a controller refused the request without a Taffrail error. gRPC itself never
     * fails a call with these codes.
     */
    private static boolean isItsOwnAnswer(Throwable failure) {
        Status.Code code = Status.fromThrowable(failure).getCode();
        return code == Status.Code.INVALID_ARGUMENT
                || code == Status.Code.NOT_FOUND
                || code == Status.Code.FAILED_PRECONDITION;
    }

    /** Returns the controller's own answer, or NOT_CONTROLLER if no active controller gave one. */
    private StatusRuntimeException told(Throwable failure) {
        if (StatusTranslator.fromException(failure).isPresent() || isItsOwnAnswer(failure)) {
            return (StatusRuntimeException) failure;
        }
        return StatusTranslator.toException(
                LogFailure.of(
                        LogError.NOT_CONTROLLER,
                        "no active controller could be reached: "
                                + Objects.toString(
                                        Throwables.getRootCause(failure).getMessage(),
                                        failure.getMessage())
                                + ". Check that a majority of the controllers runs: "
                                + channels.describe()));
    }
}
