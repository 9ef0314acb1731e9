// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Remembers whether producers with acks=0 have written recently, so that the gateway can wait until
 * they have learned of other brokers. Just closing their connections would lose records: kafka-go
 * notices a closed connection only after it has lost a batch there. Thread-safe.
 */
public final class AcksZeroProducers {
    /** kafka-go asks for the leaders at least every 6 s. */
    private static final Duration REFRESH = Duration.ofSeconds(7);

    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private volatile long lastWriteNanos = System.nanoTime() - RECENT_NANOS;

    public void onWrite() {
        lastWriteNanos = System.nanoTime();
    }

    /** Waits until such producers have learned of other brokers, if there are any. */
    public void awaitRefresh() {
        if (System.nanoTime() - lastWriteNanos < RECENT_NANOS) {
            Uninterruptibles.sleepUninterruptibly(REFRESH);
        }
    }
}
