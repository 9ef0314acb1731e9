// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.taffrail.api.MessageParts;
import io.taffrail.api.MessagePartsCollector;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Wraps a Produce or Fetch stream from the Kafka gateway to a broker, which it opens at the first
 * request, and again after it has ended. It merges the small requests of one turn of the event loop
 * into one message, and reads all responses as soon as they arrive. For the thread of its {@link
 * GatewayCaller}.
 */
final class OnDemandStream<Q, R> {
    private final GatewayCaller caller;
    private final MethodDescriptor<Q, R> method;
    private final Function<List<Q>, Q> merge;
    private final Consumer<R> onResponse;
    private final Consumer<LogFailure> onEnd;
    private Attempt current; // null until it is needed

    OnDemandStream(
            GatewayCaller caller,
            MethodDescriptor<Q, R> method,
            Function<List<Q>, Q> merge,
            Consumer<R> onResponse,
            Consumer<LogFailure> onEnd) {
        this.caller = caller;
        this.method = method;
        this.merge = merge;
        this.onResponse = onResponse;
        this.onEnd = onEnd;
    }

    void send(Q request, int bytes) {
        if (current == null) {
            current = new Attempt();
            current.call.request(Integer.MAX_VALUE);
        }
        boolean isFirst = current.unsent.isEmpty();
        current.unsent.send(request, bytes, current.partsBytes);
        if (isFirst && !current.unsent.isEmpty()) {
            caller.thread().execute(current.unsent::flush);
        }
    }

    /** Ends the stream without a callback. The next request opens another one. */
    void cancel() {
        if (current != null) {
            current.call.cancel("the connection needs this stream no longer", null);
            current = null;
        }
    }

    private final class Attempt extends ClientCall.Listener<R> {
        private final ClientCall<Q, R> call = caller.stream(method, this);
        private final MessagePartsCollector<Q> unsent =
                new MessagePartsCollector<>(merge, this::transmit);
        private int partsBytes;

        private void transmit(Q request) {
            if (current == this) {
                call.sendMessage(request);
            }
        }

        @Override
        public void onHeaders(Metadata headers) {
            partsBytes = MessageParts.allowedBy(headers);
        }

        @Override
        public void onMessage(R response) {
            if (current == this) {
                onResponse.accept(response);
            }
        }

        @Override
        public void onClose(io.grpc.Status status, Metadata trailers) {
            if (current == this) {
                current = null;
                onEnd.accept(GatewayCallFailures.of(status.asRuntimeException(trailers)));
            }
        }
    }
}
