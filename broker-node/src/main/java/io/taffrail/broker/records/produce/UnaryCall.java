// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.grpc.ServerCall;
import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import java.util.function.Consumer;

/**
 * Listener that receives the request of a unary call. It handles the request only after the client
 * has half-closed, because then no second request can follow.
 */
final class UnaryCall<Q, R> extends ServerCall.Listener<Inbound<Q>> {
    private final UnaryAnswer<R> answer;
    private final Consumer<Inbound.Message<Q>> handler;
    private Inbound<Q> request;

    private UnaryCall(UnaryAnswer<R> answer, Consumer<Inbound.Message<Q>> handler) {
        this.answer = answer;
        this.handler = handler;
    }

    /**
     * Starts to receive.
     *
     * @param handler handles the request on the transport's thread. An exception from it is a bug
     */
    static <Q, R> UnaryCall<Q, R> start(
            ServerCall<Inbound<Q>, R> call,
            UnaryAnswer<R> answer,
            Consumer<Inbound.Message<Q>> handler) {
        call.request(2); // the second one detects a client that sends two requests
        return new UnaryCall<>(answer, handler);
    }

    @Override
    public void onMessage(Inbound<Q> message) {
        request = message;
    }

    @Override
    public void onHalfClose() {
        if (request == null) {
            answer.reject(
                    Status.INTERNAL
                            .withDescription("the client closed the call without a request")
                            .asRuntimeException());
        } else if (request instanceof Inbound.Malformed<Q> malformed) {
            answer.reject(StatusTranslator.toStatus(malformed.failure()));
        } else {
            handle((Inbound.Message<Q>) request);
        }
        request = null;
    }

    @Override
    public void onCancel() {
        answer.cancellation().onCancel();
    }

    private void handle(Inbound.Message<Q> message) {
        try {
            handler.accept(message);
        } catch (Throwable thrown) { // errors too: Netty throws one if it has no direct memory left
            answer.reject(thrown);
        }
    }
}
