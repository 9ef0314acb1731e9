// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.rpc.Status;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.broker.coordinator.GroupAccess.Listener;
import java.util.concurrent.Executor;

/**
 * Delivers a coordinator's responses and heartbeats to one member of a consumer group, until the
 * member's stream ends. The coordinator's thread sends, and any thread may close it.
 */
public final class MemberStream {
    private final Listener listener;
    private final Executor callbacks;
    private boolean greeted; // only for the coordinator's thread
    private volatile boolean closed;

    public MemberStream(Listener listener, Executor callbacks) {
        this.listener = listener;
        this.callbacks = callbacks;
    }

    void send(JoinResponse response) {
        greeted = true;
        callbacks.execute(() -> {
            if (!closed) {
                listener.onResponse(response);
            }
        });
    }

    /** Sends a heartbeat, unless the first response is still to come. */
    void heartbeat() {
        if (greeted) {
            send(JoinResponse.getDefaultInstance());
        }
    }

    /** Ends the stream. */
    void end(Status why) {
        callbacks.execute(() -> {
            if (!closed) {
                closed = true;
                listener.onEnd(why);
            }
        });
    }

    /** Makes sure that the listener is no longer called. */
    void close() {
        closed = true;
    }
}
