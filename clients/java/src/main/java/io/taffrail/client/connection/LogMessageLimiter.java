// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Limits how often a repeating message is logged: the first at once, then one every 10 s, with the
 * number of events since. Thread-safe.
 */
public final class LogMessageLimiter {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    private OptionalLong loggedNanos = OptionalLong.empty();
    private long unlogged;

    /** Counts events. Returns the number that a message must report now, or 0 for no message. */
    public synchronized long add(long events, long nowNanos) {
        unlogged += events;
        if (unlogged == 0 || !isIdle(nowNanos)) {
            return 0;
        }
        loggedNanos = OptionalLong.of(nowNanos);
        return takeRest();
    }

    /** Returns whether the next event would be logged at once. */
    public synchronized boolean isIdle(long nowNanos) {
        return loggedNanos.isEmpty() || nowNanos - loggedNanos.getAsLong() >= INTERVAL_NANOS;
    }

    /** Returns the number of events that no message has reported yet, and forgets them. */
    public synchronized long takeRest() {
        long rest = unlogged;
        unlogged = 0;
        return rest;
    }
}
