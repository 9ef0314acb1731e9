// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Measures the age of the newest recovery point with the monotonic clock (B18). Each point stores
 * the sum of these times, so a wrong wall clock cannot decide the age of an older one. Every broker
 * keeps its own, because it may have to take the next point. Thread-safe.
 */
public final class RecoveryPointClock {
    private final Clock clock;
    private final RetentionClock retentionClock;
    private final BackupSettings settings;
    private Optional<BackupPoint> seen = Optional.empty();
    private long seenNanos;
    private long earlierMs;

    public RecoveryPointClock(Clock clock, RetentionClock retentionClock, BackupSettings settings) {
        this.clock = clock;
        this.retentionClock = retentionClock;
        this.settings = settings;
    }

    /** Returns the time for which the cluster has run since its newest point, or 0 without one. */
    synchronized long sinceNewestMs(BackupMetadata backups) {
        Optional<BackupPoint> newest = backups.newest();
        if (newest.isEmpty()) {
            return 0;
        }
        if (!newest.equals(seen)) {
            // Without the time before its start, a node that often restarts would expire nothing.
            earlierMs = seen.isEmpty() ? beforeStartMs(backups, newest.get()) : 0;
            seen = newest;
            seenNanos = clock.nanoTime();
        }
        return earlierMs + TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - seenNanos);
    }

    private long beforeStartMs(BackupMetadata backups, BackupPoint newest) {
        Duration retention = Duration.ofMillis(settings.retentionMsOf(backups.terms()));
        return settings.believedMs(retentionClock.nowMs(retention) - newest.timeMs());
    }
}
