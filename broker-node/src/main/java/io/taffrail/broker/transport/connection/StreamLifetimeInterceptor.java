// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.taffrail.broker.ListenerRegistration;

/**
 * Ends the calls of a gRPC service when the {@link StreamLifetime} of their connection is over. It
 * is for services that do not watch the lifetime themselves, such as health watches. Their calls
 * would otherwise keep an old connection or a stopping server open.
 */
public final class StreamLifetimeInterceptor implements ServerInterceptor {
    private final boolean outlivesAge;

    private StreamLifetimeInterceptor(boolean outlivesAge) {
        this.outlivesAge = outlivesAge;
    }

    /** Returns an interceptor that ends calls for any reason that ends the lifetime. */
    public static StreamLifetimeInterceptor always() {
        return new StreamLifetimeInterceptor(false);
    }

    /**
     * Returns an interceptor that ends calls only when the server stops. It is for calls between
     * the nodes of a cluster, which need not spread over the brokers.
     */
    public static StreamLifetimeInterceptor whenStopping() {
        return new StreamLifetimeInterceptor(true);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        EndableCall<Q, R> endable = new EndableCall<>(call);
        StreamLifetime lifetime = StreamLifetime.of(call);
        ListenerRegistration subscription =
                outlivesAge ? lifetime.whenStopping(endable::end) : lifetime.whenOver(endable::end);
        return new Unsubscribing<>(next.startCall(endable, headers), subscription);
    }

    private static final class Unsubscribing<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ListenerRegistration subscription;

        Unsubscribing(ServerCall.Listener<Q> listener, ListenerRegistration subscription) {
            super(listener);
            this.subscription = subscription;
        }

        @Override
        public void onCancel() {
            subscription.close();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            subscription.close();
            super.onComplete();
        }
    }
}
