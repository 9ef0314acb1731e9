// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import com.google.rpc.Status;
import io.taffrail.model.LogFailure;

/**
 * Behaviour of one streaming call. A {@link ServerStream} calls all methods on the stream's thread,
 * so a handler needs no locks. It must not block.
 */
public interface StreamHandler<Q> {
    /** Called once, before all other methods. */
    default void onStart() {}

    /** Handles one request. */
    void onRequest(Q request);

    /** Closes a slot, open or not, because the client lacks the permission to open it. */
    default void onRefusedSlot(int slot, LogFailure why) {
        throw new IllegalStateException("this stream has no slots");
    }

    /** Called when the client will send no more requests. */
    void onHalfClose();

    /**
     * Sends what can be sent now. Called after each event of the stream, or once after several
     * events that arrived together. Returns whether the stream accepts another request.
     */
    boolean proceed();

    /** Called at the interval that was given to {@link ServerStream#startTicking}. */
    void onTick();

    /**
     * Called when the stream must end, because its connection is old or the server stops. Also
     * called when the access control has closed the call; {@link #release} then follows at once.
     */
    void onLifetimeEnd(LogFailure why);

    /** Logs an exception that ends the stream, and returns the status that the client gets. */
    Status onException(Throwable thrown);

    /** Releases everything that the stream holds. Called once, whatever ended the stream. */
    void release();

    /** Called when the transport has sent or dropped all responses of a stream that has ended. */
    default void onTransportDone() {}

    /** Returns the approximate heap of the slots and of the requests that wait. */
    default long heldBytes() {
        return 0;
    }
}
