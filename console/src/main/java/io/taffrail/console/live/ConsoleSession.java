// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.TaffrailClient;
import io.taffrail.model.Clock;
import java.time.Duration;

/**
 * Holds what the web console keeps for one identity: its client of the cluster, and its cached
 * answers. Thread-safe.
 */
public final class ConsoleSession {
    private final TaffrailClient client;
    private final ConsoleClusterCache monitor;
    private final String user;
    private final long startNanos = System.nanoTime();
    private volatile long usedNanos = startNanos;

    ConsoleSession(TaffrailClient client, String user) {
        this.client = client;
        this.monitor = new ConsoleClusterCache(client.admin(), Clock.SYSTEM);
        this.user = user;
    }

    public TaffrailClient client() {
        return client;
    }

    public ConsoleClusterCache monitor() {
        return monitor;
    }

    /**
     * Returns the principal that has signed in, or an empty text for the console's own identity.
     */
    public String user() {
        return user;
    }

    void touch() {
        usedNanos = System.nanoTime();
    }

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    Duration idleTime() {
        return Duration.ofNanos(System.nanoTime() - usedNanos);
    }
}
