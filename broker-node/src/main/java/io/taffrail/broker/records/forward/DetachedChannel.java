// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.MethodDescriptor;

/**
 * Wraps a gRPC channel so that its calls do not depend on any other call. gRPC ends a call together
 * with the {@link Context} in which it was created, and limits it to that context's deadline. Here
 * this context often belongs to another client, because any thread may do the work of a stream.
 * Callers must set a deadline or cancel the call themselves.
 */
final class DetachedChannel extends Channel {
    private final Channel channel;

    DetachedChannel(Channel channel) {
        this.channel = channel;
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        Context previous = Context.ROOT.attach();
        try {
            return channel.newCall(method, options);
        } finally {
            Context.ROOT.detach(previous);
        }
    }

    @Override
    public String authority() {
        return channel.authority();
    }
}
