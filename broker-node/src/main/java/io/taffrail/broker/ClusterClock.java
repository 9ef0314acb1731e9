// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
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
            "Correct the wrong clock. Until then, retention and jobs go by the time of most brokers, and may be late if there is no majority. This broker checks tokens and certificates by its own clock";

    /** Time after a start for which due times leave out the downtime, unless medians arrive. */
    private static final Duration FIRST_DOUBT = Duration.ofMinutes(10);

    /**
     * Leads over the system clock: those of the medians, and of the two times that lie between
     * them.
     *
     * @param courseMs system time minus monotonic time when they were set
     */
    private record Leads(long lowerMs, long upperMs, long dueMs, long appendMs, long courseMs) {
        boolean agree() {
            return significant(upperMs - lowerMs) == 0;
        }
    }

    private final Clock system;
    private final BooleanSupplier allVote;
    private final RetentionClock retention;
    private volatile Optional<Leads> leads = Optional.empty(); // until the first medians
    private volatile long lastRunMs;

    /**
     * Creates the clock.
     *
     * @param allVote false while a broker of an earlier release may prevent medians
     */
    public ClusterClock(Clock system, BooleanSupplier allVote) {
        this.system = system;
        this.allVote = allVote;
        this.retention = new RetentionClock(clockOf(() -> correctedMs(Leads::lowerMs)));
    }

    /** Returns the clock for deletions: the lower median without its jumps. */
    public RetentionClock retention() {
        return retention;
    }

    /** Returns the time of the system clock, which this broker reports to the controller. */
    public long systemMs() {
        return system.wallMs();
    }

    /**
     * Takes the {@link #reachedMs} of the last run. A clock that shows an earlier time is wrong.
     */
    public void lastRanAt(long wallMs) {
        lastRunMs = wallMs;
    }

    /** Returns the latest time that this broker has seen. Only a majority lowers it. */
    public long reachedMs() {
        return leads.filter(Leads::agree).isPresent()
                ? appendMs()
                : Math.max(lastRunMs, appendMs());
    }

    /**
     * Returns the time of appends, or empty unless a majority has voted since the last step of this
     * clock.
     */
    public OptionalLong votedMs() {
        boolean isVoted =
                leads.map(known -> known.agree() && stepMs(known, system.wallMs()) == 0)
                        .orElse(!allVote.getAsBoolean());
        return isVoted ? OptionalLong.of(appendMs()) : OptionalLong.empty();
    }

    /**
     * Takes the leads of both medians of all brokers' clocks over this one. For one thread.
     *
     * <p>The medians part when a vote is missing, so the times of jobs and appends keep their
     * course, and move only as far as they must to lie between them. At first, jobs take the lower
     * median, and appends the system clock, or the upper median if that clock is evidently behind.
     *
     * @param roundTripMs time since the heartbeat. Its delay has made this clock seem earlier than
     *     it is, so the correction would overshoot, and jobs would run early
     */
    public void follow(long lowerLeadMs, long upperLeadMs, long roundTripMs) {
        long lower = significant(lowerLeadMs) == 0 ? 0 : lowerLeadMs - roundTripMs;
        long upper = significant(upperLeadMs) == 0 ? 0 : upperLeadMs - roundTripMs;
        long systemMs = system.wallMs();
        Leads before = leads.orElse(new Leads(0, 0, lower, 0, courseOf(systemMs)));
        long stepMs = stepMs(before, systemMs);
        long due = significant(before.dueMs - stepMs);
        long append = significant(before.appendMs - stepMs);
        if (systemMs + append < lastRunMs - TOLERANCE_MS) {
            append = upper;
        }
        boolean wasRight = difference().isEmpty();
        leads =
                Optional.of(
                        new Leads(
                                lower,
                                upper,
                                Math.clamp(due, lower, upper),
                                Math.clamp(append, lower, upper),
                                courseOf(systemMs)));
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

    private long correctedMs(ToLongFunction<Leads> leadMs) {
        long systemMs = system.wallMs();
        Leads known = leads.orElse(null);
        return known == null
                ? systemMs
                : systemMs - stepMs(known, systemMs) + leadMs.applyAsLong(known);
    }

    private long appendMs() {
        long correctedMs = correctedMs(Leads::appendMs);
        // The end of a laptop's sleep is a step ahead, and a late stamp loses nothing.
        return leads.filter(known -> known.appendMs == 0).isPresent()
                ? Math.max(correctedMs, system.wallMs())
                : correctedMs;
    }

    private Optional<String> difference() {
        return leads.filter(known -> known.lowerMs != 0 || known.upperMs != 0)
                .map(known -> {
                    long leadMs = known.lowerMs != 0 ? known.lowerMs : known.upperMs;
                    return "is %d s %s %s"
                            .formatted(
                                    Math.abs(leadMs) / 1000,
                                    leadMs > 0 ? "behind" : "ahead of",
                                    known.agree()
                                            ? "those of other brokers"
                                            : "another broker's, and no majority says which is right");
                });
    }

    /** Returns the notice for health while the system clock differs from a median. */
    public Optional<HealthProblem> notice(int brokerId) {
        return difference()
                .map(text ->
                        HealthKind.CLOCK_WRONG.problem(
                                "the clock of broker " + brokerId + " " + text, ADVICE));
    }

    /** Returns the clock that decides when a job runs. */
    public Clock forDueTimes() {
        return clockOf(() ->
                leads.isEmpty() && allVote.getAsBoolean()
                        ? retention.nowMs(FIRST_DOUBT)
                        : correctedMs(Leads::dueMs));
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
