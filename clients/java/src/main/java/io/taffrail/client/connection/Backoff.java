// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Delays between attempts. They grow with each failure, and are random so that clients do not retry
 * at the same time. Not thread-safe.
 */
public final class Backoff {
    private static final Duration FIRST = Duration.ofMillis(20);
    private static final int MOST_DOUBLINGS = 4; // 320 ms

    private int failures;

    /** Starts again with the shortest delay. Called after a success. */
    public void reset() {
        failures = 0;
    }

    /**
     * Returns the delay after another failure. It is zero after a first failure that names another
     * broker to go to.
     */
    public Duration after(Failure failure) {
        boolean atOnce = failures == 0 && failure.isMove();
        Duration delay = atOnce ? Duration.ZERO : grown();
        failures++;
        Duration wished = failure.wishedDelay();
        return delay.compareTo(wished) < 0 ? wished : delay;
    }

    private Duration grown() {
        long nanos = FIRST.toNanos() << Math.min(failures, MOST_DOUBLINGS);
        return Duration.ofNanos(nanos / 2 + ThreadLocalRandom.current().nextLong(nanos));
    }
}
