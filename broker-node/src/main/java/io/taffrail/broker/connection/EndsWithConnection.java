// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.connection;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.Subscription;
import io.taffrail.model.LogFailure;

/**
 * Interceptor for services that do not use a {@link StreamLifetime} themselves, such as health
 * watches. It ends their calls with the lifetime, because they would keep an old connection or a
 * stopping server open. Another thread than the service's may end a call, so the methods that send
 * are synchronized.
 */
public final class EndsWithConnection implements ServerInterceptor {
    private final boolean outlivesAge;

    private EndsWithConnection(boolean outlivesAge) {
        this.outlivesAge = outlivesAge;
    }

    /** Returns an interceptor that ends calls for any reason that ends the lifetime. */
    public static EndsWithConnection always() {
        return new EndsWithConnection(false);
    }

    /**
     * Returns an interceptor that ends calls only when the server stops. It is for calls between
     * the nodes of a cluster, which need not spread over the brokers.
     */
    public static EndsWithConnection whenStopping() {
        return new EndsWithConnection(true);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        EndableCall<Q, R> endable = new EndableCall<>(call);
        StreamLifetime lifetime = StreamLifetime.of(call);
        Subscription subscription =
                outlivesAge ? lifetime.whenStopping(endable::end) : lifetime.whenOver(endable::end);
        return new Unsubscribing<>(next.startCall(endable, headers), subscription);
    }

    private static final class EndableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private boolean closed;

        EndableCall(ServerCall<Q, R> call) {
            super(call);
        }

        synchronized void end(LogFailure why) {
            if (!closed) {
                closed = true;
                StatusRuntimeException status = StatusTranslator.toException(why);
                super.close(status.getStatus(), status.getTrailers());
            }
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(R message) {
            if (!closed) {
                super.sendMessage(message);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }
    }

    private static final class Unsubscribing<Q> extends SimpleForwardingServerCallListener<Q> {
        private final Subscription subscription;

        Unsubscribing(ServerCall.Listener<Q> listener, Subscription subscription) {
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
