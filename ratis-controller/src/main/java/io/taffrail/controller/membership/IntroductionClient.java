// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.IntroduceRequest;
import io.taffrail.api.internal.v1.IntroduceResponse;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks another controller for its {@link ControllerIntroduction}, over a connection that this
 * object owns.
 */
public final class IntroductionClient implements AutoCloseable {
    private final ManagedChannel channel;

    public IntroductionClient(PeerConnections connections, HostPort apiAddress) {
        channel = connections.open(apiAddress);
    }

    /** Asks for one introduction, as {@link #ask} does, and closes the connection. */
    public static CompletableFuture<ControllerIntroduction> askOnce(
            PeerConnections connections, HostPort apiAddress, Duration patience) {
        IntroductionClient other = new IntroductionClient(connections, apiAddress);
        return other.ask(patience).whenComplete((answer, failure) -> other.close());
    }

    /**
     * Asks for an introduction. Fails with a {@link io.grpc.StatusRuntimeException} if there is no
     * answer within {@code patience}, or earlier if no process listens at the address.
     */
    public CompletableFuture<ControllerIntroduction> ask(Duration patience) {
        CompletableFuture<ControllerIntroduction> answer = new CompletableFuture<>();
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.enterIdle(); // otherwise gRPC waits longer before each attempt to connect
        }
        ClientCalls.asyncUnaryCall(
                channel.newCall(
                        QuorumServiceGrpc.getIntroduceMethod(),
                        CallOptions.DEFAULT.withDeadlineAfter(
                                patience.toMillis(), TimeUnit.MILLISECONDS)),
                IntroduceRequest.getDefaultInstance(),
                new StreamObserver<IntroduceResponse>() {
                    @Override
                    public void onNext(IntroduceResponse response) {
                        try {
                            answer.complete(IntroductionTranslator.toModel(response));
                        } catch (IllegalArgumentException e) {
                            answer.completeExceptionally(e);
                        }
                    }

                    @Override
                    public void onError(Throwable failure) {
                        answer.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return answer;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
