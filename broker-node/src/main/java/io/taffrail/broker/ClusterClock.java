// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * System clock of this broker, corrected by the clocks of the others (P16). A leader whose clock is
 * ahead would otherwise delete new records. One whose clock is behind would give them old times,
 * and the next leader would delete them. Tokens do not use this. Thread-safe.
 */
public final class ClusterClock {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);

    /** Difference up to which the system clock counts as right. */
    public static final long TOLERANCE_MS = Duration.ofMinutes(1).toMillis();

    private static final String ADVICE =
            "Correct the wrong clock. Until then, retention and jobs go by the time of most brokers, but this one checks tokens and certificates by its own";

    private final Clock system;
    private final RetentionClock retention;
    private volatile long deletionLeadMs;
    private volatile long appendLeadMs;

    public ClusterClock(Clock system) {
        this.system = system;
        this.retention = new RetentionClock(forDeadlines());
    }

    /** Returns the clock of {@link #forDeadlines} without its jumps. */
    public RetentionClock retention() {
        return retention;
    }

    /** Returns the time of the system clock, which this broker reports to the controller. */
    public long systemMs() {
        return system.wallMs();
    }

    /**
     * Takes the leads of both medians of all brokers' clocks over this one. For one thread.
     *
     * @param roundTripMs time since the heartbeat. Its delay has made this clock seem earlier than
     *     it is, so the correction would overshoot, and jobs would run early
     */
    public void follow(long lowerLeadMs, long upperLeadMs, long roundTripMs) {
        long lower = Math.abs(lowerLeadMs) > TOLERANCE_MS ? lowerLeadMs - roundTripMs : 0;
        long upper = Math.abs(upperLeadMs) > TOLERANCE_MS ? upperLeadMs - roundTripMs : 0;
        if (lower != 0 && deletionLeadMs == 0) {
            LOG.warn("the system clock {}. {}", differenceOf(lower), ADVICE);
        }
        deletionLeadMs = lower;
        // The medians part when a voter is missing. That must not undo a correction.
        appendLeadMs = Math.max(lower, Math.min(appendLeadMs, upper));
    }

    private static String differenceOf(long leadMs) {
        return "is %d s %s those of other brokers"
                .formatted(Math.abs(leadMs) / 1000, leadMs > 0 ? "behind" : "ahead of");
    }

    /** Returns the notice for health while the system clock is overruled. */
    public Optional<HealthProblem> notice(int brokerId) {
        long leadMs = deletionLeadMs;
        return leadMs == 0
                ? Optional.empty()
                : Optional.of(
                        HealthKind.CLOCK_WRONG.problem(
                                "the clock of broker %d %s"
                                        .formatted(brokerId, differenceOf(leadMs)),
                                ADVICE));
    }

    /**
     * Returns the clock of the lower median, for deletions and due times. Of two brokers that
     * disagree, the earlier one counts, because both may be late but never early.
     */
    public Clock forDeadlines() {
        return shiftedBy(() -> deletionLeadMs);
    }

    /** Returns the clock that moves only as far as it must to lie between the two medians. */
    public Clock forAppends() {
        return shiftedBy(() -> appendLeadMs);
    }

    private Clock shiftedBy(LongSupplier leadMs) {
        return new Clock() {
            @Override
            public long wallMs() {
                return system.wallMs() + leadMs.getAsLong();
            }

            @Override
            public long nanoTime() {
                return system.nanoTime();
            }
        };
    }
}
