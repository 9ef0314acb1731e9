// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.client.TaffrailException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Logs a warning when the client cannot reach the cluster or a part of it: after 2 s, again each
 * minute, and when the outage ends. It also keeps the last failure for callers. Thread-safe.
 */
public final class OutageLog {
    private static final long QUIET_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long REPEAT_NANOS = Duration.ofMinutes(1).toNanos();

    private final String subject;
    private final LongSupplier nanoTime;

    private volatile TaffrailException failure; // null outside an outage
    private long sinceNanos;
    private long dueNanos;
    private boolean reported;

    /** Creates a reporter for a subject in the plural, such as "the brokers". */
    public OutageLog(String subject, LongSupplier nanoTime) {
        this.subject = subject;
        this.nanoTime = nanoTime;
    }

    synchronized void failed(TaffrailException why) {
        long now = nanoTime.getAsLong();
        if (failure == null) {
            sinceNanos = now;
            dueNanos = now + QUIET_NANOS;
        }
        failure = why;
        if (now - dueNanos >= 0) {
            dueNanos = now + REPEAT_NANOS;
            reported = true;
            HealthLog.LOG.warn(
                    "cannot reach {} for {} s, still trying: {}",
                    subject,
                    seconds(),
                    why.getMessage());
        }
    }

    /** Called with every response, so it takes no lock outside an outage. */
    void reached() {
        if (failure != null) {
            end();
        }
    }

    private synchronized void end() {
        if (reported) {
            HealthLog.LOG.warn("{} are reachable again after {} s", subject, seconds());
        }
        forget();
    }

    private synchronized void forget() {
        failure = null;
        reported = false;
    }

    private long seconds() {
        return TimeUnit.NANOSECONDS.toSeconds(nanoTime.getAsLong() - sinceNanos);
    }

    /**
     * Called periodically with the present failure. Stays silent while {@code wider} has an outage,
     * which explains this one.
     */
    public void follow(Optional<TaffrailException> present, OutageLog wider) {
        if (wider.failure().isPresent()) {
            forget();
        } else {
            present.ifPresentOrElse(this::failed, this::reached);
        }
    }

    /** Returns the last failure of the present outage, or empty if there is none. */
    public Optional<TaffrailException> failure() {
        return Optional.ofNullable(failure);
    }
}
