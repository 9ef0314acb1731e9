// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.grpc.ServerCall;
import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import java.util.function.Consumer;

/**
 * Receives the request of a unary gRPC call, and passes it to a handler. It does so only after the
 * client has half-closed, because then no second request can follow.
 */
final class UnaryRequestListener<Q, R> extends ServerCall.Listener<InboundMessage<Q>> {
    private final UnaryAnswer<R> answer;
    private final Consumer<InboundMessage.Message<Q>> handler;
    private InboundMessage<Q> request;

    private UnaryRequestListener(
            UnaryAnswer<R> answer, Consumer<InboundMessage.Message<Q>> handler) {
        this.answer = answer;
        this.handler = handler;
    }

    /**
     * Starts to receive.
     *
     * @param handler handles the request on the transport's thread. An exception from it is a bug
     */
    static <Q, R> UnaryRequestListener<Q, R> start(
            ServerCall<InboundMessage<Q>, R> call,
            UnaryAnswer<R> answer,
            Consumer<InboundMessage.Message<Q>> handler) {
        call.request(2); // the second one detects a client that sends two requests
        return new UnaryRequestListener<>(answer, handler);
    }

    @Override
    public void onMessage(InboundMessage<Q> message) {
        request = message;
    }

    @Override
    public void onHalfClose() {
        if (request == null) {
            answer.reject(
                    Status.INTERNAL
                            .withDescription("the client closed the call without a request")
                            .asRuntimeException());
        } else if (request instanceof InboundMessage.Malformed<Q> malformed) {
            answer.reject(StatusTranslator.toStatus(malformed.failure()));
        } else {
            handle((InboundMessage.Message<Q>) request);
        }
        request = null;
    }

    @Override
    public void onCancel() {
        answer.cancellation().onCancel();
    }

    private void handle(InboundMessage.Message<Q> message) {
        try {
            handler.accept(message);
        } catch (Throwable thrown) { // errors too: Netty throws one if it has no direct memory left
            answer.reject(thrown);
        }
    }
}
