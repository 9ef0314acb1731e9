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

    /** Time after a start for which due times leave out the downtime, unless medians arrive. */
    private static final Duration FIRST_DOUBT = Duration.ofMinutes(10);

    /**
     * Leads of the corrected clocks over the system clock.
     *
     * @param courseMs system time minus monotonic time when they were set
     */
    private record Leads(long deadlineMs, long appendMs, long courseMs) {}

    private final Clock system;
    private final RetentionClock retention;
    private volatile Optional<Leads> leads = Optional.empty(); // until the first medians

    public ClusterClock(Clock system) {
        this.system = system;
        this.retention = new RetentionClock(clockOf(this::deadlineMs));
    }

    /** Returns the clock for deletions: that of {@link #forDueTimes} without its jumps. */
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
     * <p>The medians part when a vote is missing, so each corrected clock keeps its course, and
     * moves only as far as it must to lie between them. At first there is no course. Then deadlines
     * take the lower median and appends the upper one, so that jobs and deletions may be late, but
     * never early.
     *
     * @param roundTripMs time since the heartbeat. Its delay has made this clock seem earlier than
     *     it is, so the correction would overshoot, and jobs would run early
     */
    public void follow(long lowerLeadMs, long upperLeadMs, long roundTripMs) {
        long lower = significant(lowerLeadMs) == 0 ? 0 : lowerLeadMs - roundTripMs;
        long upper = significant(upperLeadMs) == 0 ? 0 : upperLeadMs - roundTripMs;
        long courseMs = courseOf(system.wallMs());
        Leads before = leads.orElse(new Leads(lower, upper, courseMs));
        long stepMs = significant(courseMs - before.courseMs);
        boolean wasRight = difference().isEmpty();
        leads =
                Optional.of(
                        new Leads(
                                Math.clamp(significant(before.deadlineMs - stepMs), lower, upper),
                                Math.clamp(significant(before.appendMs - stepMs), lower, upper),
                                courseMs));
        if (wasRight) {
            difference().ifPresent(text -> LOG.warn("the system clock {}. {}", text, ADVICE));
        }
    }

    private static long significant(long differenceMs) {
        return Math.abs(differenceMs) > TOLERANCE_MS ? differenceMs : 0;
    }

    private long courseOf(long systemMs) {
        return systemMs - system.nanoTime() / 1_000_000;
    }

    /** Returns the size of a step of the system clock that the brokers have not yet voted on. */
    private long stepMs(Leads known, long systemMs) {
        return significant(courseOf(systemMs) - known.courseMs);
    }

    private long deadlineMs() {
        long systemMs = system.wallMs();
        Leads known = leads.orElse(null);
        return known == null ? systemMs : systemMs - stepMs(known, systemMs) + known.deadlineMs;
    }

    private long appendMs() {
        long systemMs = system.wallMs();
        Leads known = leads.orElse(null);
        if (known == null) {
            return systemMs;
        }
        long stepMs = stepMs(known, systemMs);
        // The end of a laptop's sleep is a step ahead, and a late stamp loses nothing.
        return known.appendMs == 0 && stepMs > 0 ? systemMs : systemMs - stepMs + known.appendMs;
    }

    private Optional<String> difference() {
        return leads.filter(known -> known.deadlineMs != 0 || known.appendMs != 0)
                .map(known -> {
                    long leadMs = known.deadlineMs != 0 ? known.deadlineMs : known.appendMs;
                    boolean isOutvoted = significant(known.appendMs - known.deadlineMs) == 0;
                    return "is %d s %s %s"
                            .formatted(
                                    Math.abs(leadMs) / 1000,
                                    leadMs > 0 ? "behind" : "ahead of",
                                    isOutvoted
                                            ? "those of other brokers"
                                            : "another broker's, and no majority says which is right");
                });
    }

    /** Returns the notice for health while the system clock is overruled. */
    public Optional<HealthProblem> notice(int brokerId) {
        return difference()
                .map(text ->
                        HealthKind.CLOCK_WRONG.problem(
                                "the clock of broker " + brokerId + " " + text, ADVICE));
    }

    /** Returns the clock that decides when a job runs. */
    public Clock forDueTimes() {
        return clockOf(() -> leads.isPresent() ? deadlineMs() : retention.nowMs(FIRST_DOUBT));
    }

    /** Returns the clock for the times that are stored. */
    public Clock forAppends() {
        return clockOf(this::appendMs);
    }

    private Clock clockOf(LongSupplier wallMs) {
        return new Clock() {
            @Override
            public long wallMs() {
                return wallMs.getAsLong();
            }

            @Override
            public long nanoTime() {
                return system.nanoTime();
            }
        };
    }
}
