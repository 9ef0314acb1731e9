// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.taffrail.model.Clock;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Interceptor that reports each call to a {@link CallObserver} once, when it is closed or
 * cancelled.
 */
final class CallCounting implements ServerInterceptor {
    private final CallObserver observer;
    private final Clock clock;

    CallCounting(CallObserver observer, Clock clock) {
        this.observer = observer;
        this.clock = clock;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CountedCall<Q, R> counted = new CountedCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
            @Override
            public void onCancel() {
                counted.ended(Status.Code.CANCELLED);
                super.onCancel();
            }
        };
    }

    private final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final long beganNanos = clock.nanoTime();
        private final AtomicBoolean ended = new AtomicBoolean();

        CountedCall(ServerCall<Q, R> call) {
            super(call);
        }

        void ended(Status.Code code) {
            if (ended.compareAndSet(false, true)) {
                observer.callEnded(getMethodDescriptor(), code, clock.nanoTime() - beganNanos);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            ended(status.getCode());
            super.close(status, trailers);
        }
    }
}
