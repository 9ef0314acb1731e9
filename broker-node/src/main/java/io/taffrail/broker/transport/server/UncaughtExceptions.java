// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.broker.transport.connection.InternalErrors;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Interceptor that ends a call if its handler throws, because the client would otherwise wait
 * forever. {@link InternalErrors} chooses the status.
 */
final class UncaughtExceptions implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        GuardedCall<Q, R> guarded = new GuardedCall<>(call);
        try {
            return new GuardedListener<>(next.startCall(guarded, headers), guarded);
        } catch (RuntimeException e) {
            guarded.fail(e);
            return new ServerCall.Listener<>() {};
        }
    }

    /** Call that can be closed only once, by the handler or after an exception. */
    private static final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final AtomicBoolean closed = new AtomicBoolean();

        GuardedCall(ServerCall<Q, R> call) {
            super(call);
        }

        void fail(RuntimeException thrown) {
            CallCloser.with(
                    this,
                    InternalErrors.toStatus(thrown, getMethodDescriptor().getFullMethodName()));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (closed.compareAndSet(false, true)) {
                super.close(status, trailers);
            }
        }
    }

    private static final class GuardedListener<Q> extends ServerCall.Listener<Q> {
        private final ServerCall.Listener<Q> listener;
        private final GuardedCall<Q, ?> call;

        GuardedListener(ServerCall.Listener<Q> listener, GuardedCall<Q, ?> call) {
            this.listener = listener;
            this.call = call;
        }

        private void guard(Runnable event) {
            try {
                event.run();
            } catch (RuntimeException e) {
                call.fail(e);
            }
        }

        @Override
        public void onMessage(Q message) {
            guard(() -> listener.onMessage(message));
        }

        @Override
        public void onHalfClose() {
            guard(listener::onHalfClose);
        }

        @Override
        public void onCancel() {
            guard(listener::onCancel);
        }

        @Override
        public void onComplete() {
            guard(listener::onComplete);
        }

        @Override
        public void onReady() {
            guard(listener::onReady);
        }
    }
}
