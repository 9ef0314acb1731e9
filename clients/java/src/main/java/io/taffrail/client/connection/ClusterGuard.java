// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.ClusterIdHeader;
import java.util.Optional;

/**
 * Interceptor that keeps calls within the client's cluster. It sends the pinned id, and a broker of
 * another cluster refuses the call. Thread-safe.
 */
final class ClusterGuard implements ClientInterceptor {
    private final ClusterPin pin;

    ClusterGuard(ClusterPin pin) {
        this.pin = pin;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                pin.id().ifPresent(id -> headers.put(ClusterIdHeader.KEY, id));
                super.start(new Responses<>(this, listener), headers);
            }
        };
    }

    /**
     * Listener that learns the cluster from the response headers. A call that began before the id
     * was known can reach another cluster, and its responses are dropped.
     */
    private final class Responses<R> extends SimpleForwardingClientCallListener<R> {
        private final ClientCall<?, R> call;
        private Optional<StatusRuntimeException> foreign = Optional.empty();

        Responses(ClientCall<?, R> call, ClientCall.Listener<R> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onHeaders(Metadata headers) {
            foreign = Optional.ofNullable(headers.get(ClusterIdHeader.KEY)).flatMap(pin::check);
            foreign.ifPresent(why -> call.cancel("the broker belongs to another cluster", why));
            super.onHeaders(headers);
        }

        @Override
        public void onMessage(R message) {
            if (foreign.isEmpty()) {
                super.onMessage(message);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (foreign.isPresent()) {
                super.onClose(foreign.get().getStatus(), foreign.get().getTrailers());
            } else {
                super.onClose(status, trailers);
            }
        }
    }
}
