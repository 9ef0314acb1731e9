// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.SignInRequest;
import io.taffrail.api.v1.SignInResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Relays the credential of one Kafka client to a broker, which checks it. The call stays open for
 * the second message of SCRAM. For that client's thread.
 */
public final class GatewaySignInCall {
    private final ClientCall<SignInRequest, SignInResponse> call;
    private CompletableFuture<SignInResponse> answer = new CompletableFuture<>();
    private Optional<StatusRuntimeException> end = Optional.empty();

    GatewaySignInCall(ClientCall<SignInRequest, SignInResponse> call) {
        this.call = call;
    }

    void start(Metadata headers, Runnable onSilence) {
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(SignInResponse response) {
                        answer.complete(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        boolean wasAwaited = !answer.isDone();
                        end =
                                Optional.of(
                                        (status.isOk() ? Status.UNAVAILABLE : status)
                                                .asRuntimeException(trailers));
                        if (wasAwaited && status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
                            onSilence.run();
                        }
                        answer.completeExceptionally(end.get());
                    }
                },
                headers);
        call.request(2);
    }

    /** Sends a request, after the answer to the one before. */
    public CompletableFuture<SignInResponse> send(SignInRequest request) {
        if (end.isPresent()) {
            return failedFuture(end.get());
        }
        answer = new CompletableFuture<>();
        call.sendMessage(request);
        if (!request.hasScramStart()) {
            call.halfClose();
        }
        return answer;
    }

    public void cancel() {
        call.cancel("the client has left", null);
    }
}
