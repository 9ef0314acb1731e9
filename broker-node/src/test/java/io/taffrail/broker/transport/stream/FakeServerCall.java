// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;

/** Call without a transport: a test decides whether the client is ready, and sees what is sent. */
final class FakeServerCall<Q, R> extends ServerCall<Q, R> {
    final List<R> sent = new ArrayList<>();
    int requested;
    boolean ready = true;
    boolean cancelled;
    Status closed; // null: open

    @Override
    public void request(int messages) {
        requested += messages;
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {
        sent.add(message);
    }

    @Override
    public boolean isReady() {
        return ready;
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (closed != null) {
            throw new IllegalStateException("closed twice");
        }
        closed = status;
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
        throw new UnsupportedOperationException();
    }
}
