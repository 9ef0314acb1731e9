// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;

/**
 * Marks the gRPC calls that failed before they had a connection, so that even a call that changes
 * something can be retried safely. gRPC's status does not show this: it is the same for a
 * connection that breaks during a call, and for one that a proxy or a broker (C3) closes as soon as
 * it opens. Thread-safe.
 */
public final class UnsentCalls implements ClientInterceptor {
    /** Returns whether a call with this failure, which may be null, never left this process. */
    public static boolean isUnsent(Throwable failure) {
        return failure instanceof ConnectException
                || (failure != null && isUnsent(failure.getCause()));
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        StreamWatch watch = new StreamWatch();
        return new SimpleForwardingClientCall<>(
                next.newCall(method, options.withStreamTracerFactory(watch))) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                super.onClose(watch.hasStream ? status : marked(status), trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private static Status marked(Status status) {
        if (status.getCode() == Status.Code.CANCELLED
                || status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return status; // the caller has ended it, perhaps while it got its connection
        }
        Throwable cause = status.getCause();
        return status.withCause(
                new ConnectException(cause == null ? null : cause.getMessage()).initCause(cause));
    }

    /** Observer of one call. A connection reports a new stream before it writes any of it. */
    private static final class StreamWatch extends ClientStreamTracer.Factory {
        private volatile boolean hasStream;

        @Override
        public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes connection, Metadata sent) {
                    hasStream = true;
                }
            };
        }
    }
}
