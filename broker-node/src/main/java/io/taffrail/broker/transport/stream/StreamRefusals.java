// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.grpc.Context;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/**
 * Lets the access control tell a stream that it has refused one of its slots, or the whole call.
 * gRPC's own events cannot say that. It has no effect if no {@link ServerStream} serves the call.
 */
public final class StreamRefusals {
    /** Key in the context of a call that is checked. */
    public static final Context.Key<StreamRefusals> KEY = Context.key("taffrail-refusals");

    private Optional<ServerStream<?, ?>> stream = Optional.empty();

    /** Lets a stream receive the refusals of the call that this thread starts. */
    static void deliverTo(ServerStream<?, ?> stream) {
        StreamRefusals current = KEY.get();
        if (current != null) {
            current.stream = Optional.of(stream);
        }
    }

    /** Called on the event loop in place of a request that would open this slot. */
    public void onSlot(int slot, LogFailure why) {
        stream.ifPresent(served -> served.onRefusedSlot(slot, why));
    }

    /**
     * Called on the event loop to end a stream, or before the cancellation of a call that the
     * broker has closed. The cancellation alone would mean that the client has stopped (G4).
     */
    public void onCall(LogFailure why) {
        stream.ifPresent(served -> served.onRefusedCall(why));
    }
}
