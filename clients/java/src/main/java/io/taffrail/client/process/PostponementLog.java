// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.connection.HealthLog;
import java.time.Duration;

/**
 * Logs a warning, at most once a minute, when a handler postpones records with a {@code
 * RetryLaterException} that has a cause. Otherwise a lasting error would look like idleness.
 * Thread-safe.
 */
public final class PostponementLog {
    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    private long nextNanos = System.nanoTime();

    public void add(Object records, Throwable thrown) {
        if (thrown.getCause() != null && isDue()) {
            HealthLog.LOG.warn("the handler has postponed {}", records, thrown);
        }
    }

    private synchronized boolean isDue() {
        boolean isDue = System.nanoTime() - nextNanos >= 0;
        if (isDue) {
            nextNanos = System.nanoTime() + PAUSE_NANOS;
        }
        return isDue;
    }
}
