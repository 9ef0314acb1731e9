// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.ListenerRegistration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Keeps the listeners that wait for changes of a replica, such as readers that wait for new
 * records, and calls them in the order in which they subscribed. Thread-safe.
 */
public final class ReplicaListeners {
    /**
     * Subscribed action. Compared by identity, because the same runnable may be subscribed twice.
     */
    private static final class Listener {
        private final Runnable action;

        private Listener(Runnable action) {
            this.action = action;
        }
    }

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    public ListenerRegistration subscribe(Runnable action) {
        Listener listener = new Listener(action);
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Calls all listeners. Must be called without any lock held. */
    public void tell() {
        for (Listener listener : listeners) {
            listener.action.run();
        }
    }
}
