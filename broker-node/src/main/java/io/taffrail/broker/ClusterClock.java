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

    private static final String ADVICE =
            "Correct the wrong clock. Until then, retention and jobs go by the time of most brokers, and may be late if there is no majority. This broker checks tokens and certificates by its own clock";

    /** Time after a start for which due times leave out the downtime, unless medians arrive. */
    private static final Duration FIRST_DOUBT = Duration.ofMinutes(10);

    private final Clock system;
    private final BooleanSupplier allVote;
    private final RetentionClock retention;
    private volatile Optional<ClockLeads> leads = Optional.empty(); // until the first medians
    private volatile long lastRunMs;

    /**
     * Creates the clock.
     *
     * @param allVote false while a broker of an earlier release may prevent medians
     */
    public ClusterClock(Clock system, BooleanSupplier allVote) {
        this.system = system;
        this.allVote = allVote;
        this.retention = new RetentionClock(clockOf(() -> correctedMs(ClockLeads::lowerMs)));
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
        return leads.filter(ClockLeads::hasMajority).isPresent()
                ? appendMs()
                : Math.max(lastRunMs, appendMs());
    }

    /**
     * Returns the time of appends, or empty unless a majority has voted since the last step of this
     * clock.
     */
    public OptionalLong votedMs() {
        boolean isVoted =
                leads.map(known ->
                                known.hasMajority() && known.stepMs(courseOf(system.wallMs())) == 0)
                        .orElse(!allVote.getAsBoolean());
        return isVoted ? OptionalLong.of(appendMs()) : OptionalLong.empty();
    }

    /** Takes the answer to a heartbeat, as {@link ClockLeads#of} describes. For one thread. */
    public void follow(long lowerLeadMs, long upperLeadMs, long roundTripMs) {
        long systemMs = system.wallMs();
        ClockLeads voted = ClockLeads.of(lowerLeadMs, upperLeadMs, roundTripMs, courseOf(systemMs));
        ClockLeads next =
                leads.map(voted::continuing).orElse(voted).withAppendsFrom(lastRunMs - systemMs);
        if (leads.flatMap(ClockLeads::difference).isEmpty()) {
            next.difference().ifPresent(text -> LOG.warn("the system clock {}. {}", text, ADVICE));
        }
        leads = Optional.of(next);
    }

    private long courseOf(long systemMs) {
        return systemMs - system.nanoTime() / 1_000_000;
    }

    private long correctedMs(ToLongFunction<ClockLeads> leadMs) {
        long systemMs = system.wallMs();
        ClockLeads known = leads.orElse(null);
        return known == null
                ? systemMs
                : systemMs - known.stepMs(courseOf(systemMs)) + leadMs.applyAsLong(known);
    }

    private long appendMs() {
        long correctedMs = correctedMs(ClockLeads::appendMs);
        // The end of a laptop's sleep is a step ahead, and a late stamp loses nothing.
        return leads.filter(known -> known.appendMs() == 0).isPresent()
                ? Math.max(correctedMs, system.wallMs())
                : correctedMs;
    }

    /** Returns the notice for health while the system clock differs from a median. */
    public Optional<HealthProblem> notice(int brokerId) {
        return leads.flatMap(ClockLeads::difference)
                .map(text ->
                        HealthKind.CLOCK_WRONG.problem(
                                "the clock of broker " + brokerId + " " + text, ADVICE));
    }

    /** Returns the clock that decides when a job runs. */
    public Clock forDueTimes() {
        return clockOf(() ->
                leads.isEmpty() && allVote.getAsBoolean()
                        ? retention.nowMs(FIRST_DOUBT)
                        : correctedMs(ClockLeads::dueMs));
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
