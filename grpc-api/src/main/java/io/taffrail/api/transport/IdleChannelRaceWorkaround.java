// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * Works around a race in grpc-java 1.85. A channel that becomes idle forgets its name resolution
 * (pull request 12832), and a call that another thread creates in that moment throws when it
 * starts. {@link ChannelReconnection} makes channels idle at each failure, so this happens in
 * failovers. The call has sent nothing then, and this interceptor replaces it. Thread-safe.
 */
final class IdleChannelRaceWorkaround implements ClientInterceptor {
    private static final String MESSAGE = "Resolution is pending";

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        Context context = Context.current();
        return new ForwardingClientCall<>() {
            private volatile ClientCall<Q, R> call = next.newCall(method, options);

            @Override
            protected ClientCall<Q, R> delegate() {
                return call;
            }

            @Override
            public void start(Listener<R> listener, Metadata headers) {
                while (!tryToStart(call, listener, headers)) {
                    context.run(() -> call = next.newCall(method, options));
                }
            }
        };
    }

    private static <R> boolean tryToStart(
            ClientCall<?, R> call, ClientCall.Listener<R> listener, Metadata headers) {
        try {
            call.start(listener, headers);
            return true;
        } catch (IllegalStateException e) {
            if (MESSAGE.equals(e.getMessage())) {
                return false;
            }
            throw e;
        }
    }
}
