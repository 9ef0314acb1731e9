// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import io.taffrail.model.ClockTolerance;
import java.util.Optional;

/**
 * Leads over a broker's system clock: those of the two medians of all brokers' clocks, and of the
 * times of jobs and appends, which lie between them (P16). Pure.
 *
 * @param courseMs system time minus monotonic time when they were set
 */
record ClockLeads(long lowerMs, long upperMs, long dueMs, long appendMs, long courseMs) {
    /**
     * Returns the leads after a broker's first medians. Jobs take the lower one, because they may
     * be late but not early.
     *
     * @param roundTripMs time since the heartbeat. Its delay has made this clock seem earlier than
     *     it is, so the correction would overshoot, and jobs would run early
     */
    static ClockLeads of(long lowerLeadMs, long upperLeadMs, long roundTripMs, long courseMs) {
        long lower = significant(lowerLeadMs) == 0 ? 0 : lowerLeadMs - roundTripMs;
        long upper = significant(upperLeadMs) == 0 ? 0 : upperLeadMs - roundTripMs;
        return new ClockLeads(lower, upper, lower, Math.clamp(0, lower, upper), courseMs);
    }

    /**
     * The medians part when a vote is missing, so jobs and appends keep their earlier course, and
     * move only as far as they must.
     */
    ClockLeads continuing(ClockLeads before) {
        long stepMs = before.stepMs(courseMs);
        return new ClockLeads(
                lowerMs,
                upperMs,
                between(before.dueMs - stepMs),
                between(before.appendMs - stepMs),
                courseMs);
    }

    /** Lets appends take the upper median if their lead is evidently too small. */
    ClockLeads withAppendsFrom(long leastLeadMs) {
        return significant(leastLeadMs - appendMs) > 0
                ? new ClockLeads(lowerMs, upperMs, dueMs, upperMs, courseMs)
                : this;
    }

    private long between(long leadMs) {
        return Math.clamp(significant(leadMs), lowerMs, upperMs);
    }

    /** Returns the size of a step of the system clock since these leads were set, or 0. */
    long stepMs(long presentCourseMs) {
        return significant(presentCourseMs - courseMs);
    }

    boolean hasMajority() {
        return significant(upperMs - lowerMs) == 0;
    }

    /** Says how the system clock differs from a median, if it does. */
    Optional<String> difference() {
        long leadMs = lowerMs != 0 ? lowerMs : upperMs;
        String others =
                hasMajority()
                        ? "those of other brokers"
                        : "another broker's, and no majority says which is right";
        return leadMs == 0
                ? Optional.empty()
                : Optional.of(
                        "is %d s %s %s"
                                .formatted(
                                        Math.abs(leadMs) / 1000,
                                        leadMs > 0 ? "behind" : "ahead of",
                                        others));
    }

    private static long significant(long differenceMs) {
        return Math.abs(differenceMs) > ClockTolerance.MS ? differenceMs : 0;
    }
}
