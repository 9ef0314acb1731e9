// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.model.Backoff;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Delays between attempts. They grow with each failure, and are random so that clients do not retry
 * at the same time. Not thread-safe.
 */
public final class RetryDelays {
    private static final Backoff PAUSES =
            new Backoff(Duration.ofMillis(20), Duration.ofMillis(320));

    private int failures;

    /** Starts again with the shortest delay. Called after a success. */
    public void reset() {
        failures = 0;
    }

    /**
     * Returns the delay after another failure. It is zero after a first failure that names another
     * broker to go to.
     */
    public Duration after(RpcFailure failure) {
        boolean atOnce = failures == 0 && failure.isMove();
        failures++;
        double random = ThreadLocalRandom.current().nextDouble();
        Duration delay = atOnce ? Duration.ZERO : PAUSES.withJitterAfter(failures, random);
        Duration wished = failure.wishedDelay();
        return delay.compareTo(wished) < 0 ? wished : delay;
    }
}
