// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Time of the coordinators on this broker. It stands still while their thread is delayed, because
 * the messages of members then wait here too, so that their silence proves nothing (G13). It must
 * be read more often than {@link #MAX_STEP}. For one thread.
 */
public final class CoordinatorTime {
    /** Longest time between two reads that counts. */
    static final Duration MAX_STEP = Duration.ofMillis(250);

    private final Clock clock;
    private final RetentionClock wallClock;
    private long lastNanos;
    private long elapsedNanos;

    public CoordinatorTime(Clock clock, RetentionClock wallClock) {
        this.clock = clock;
        this.wallClock = wallClock;
        this.lastNanos = clock.nanoTime();
    }

    /** Returns a time that begins with this one, and stands still independently of it. */
    CoordinatorTime fork() {
        CoordinatorTime fork = new CoordinatorTime(clock, wallClock);
        fork.elapsedNanos = ms() * 1_000_000;
        return fork;
    }

    DecisionTime now() {
        long expiryClockMs = wallClock.nowMs(Duration.ofMillis(GroupTimeouts.DEFAULT.expiryMs()));
        return new DecisionTime(ms(), clock.wallMs(), OptionalLong.of(expiryClockMs));
    }

    /** Returns the milliseconds that count for timeouts. */
    long ms() {
        long nanos = clock.nanoTime();
        elapsedNanos += Math.min(nanos - lastNanos, MAX_STEP.toNanos());
        lastNanos = nanos;
        return elapsedNanos / 1_000_000;
    }
}
