// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.MethodDescriptor;
import io.grpc.Status;

/** Listener for the end of every call, for metrics. Called on any thread; must not block. */
@FunctionalInterface
public interface CallObserver {
    /** Ignores all calls. */
    CallObserver NONE = (method, code, nanos) -> {};

    /**
     * Called when a call has ended.
     *
     * @param code status that the server sent, or CANCELLED if the client or the connection was
     *     gone before
     * @param nanos time since the call began
     */
    void callEnded(MethodDescriptor<?, ?> method, Status.Code code, long nanos);
}
