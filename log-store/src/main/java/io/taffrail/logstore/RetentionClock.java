// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clock for decisions by age (P16). If the wall clock jumped ahead, all records would be too old at
 * once and would be deleted. So this clock compares it with the monotonic clock, and remembers the
 * courses that it has left. There is one for each node. Thread-safe.
 *
 * <p>For example, a node stops on day 10, and its clock shows day 40 at the next start. Whether it
 * was off for a month or its clock is wrong, a retention of 7 days continues from day 10. After 7
 * days of running it takes the wall clock, because all records from before are then old enough.
 */
public final class RetentionClock {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionClock.class);

    /** Time up to which a jump, a downtime or an outage counts as age all the same. */
    public static final long TOLERANCE_MS = Duration.ofMinutes(1).toMillis();

    private static final Duration DOUBT = Duration.ofDays(1);
    private static final Duration INHERITS_FOR = Duration.ofMinutes(10);
    private static final int MAX_JUMPS = 1000;

    /**
     * Jump ahead that was not corrected.
     *
     * @param fromCourseMs course before the jump
     * @param atMs monotonic time at which it was noticed
     */
    private record Jump(long fromCourseMs, long atMs) {}

    /**
     * What a later process needs to continue.
     *
     * @param wallMs time of the wall clock when this was taken, or when an open outage began
     * @param jumps the oldest first
     */
    public record Memory(long wallMs, List<PastJump> jumps) {
        public Memory {
            jumps = List.copyOf(jumps);
        }
    }

    /**
     * Jump in a {@link Memory}.
     *
     * @param timeMs time that the clock would have shown without this jump and the later ones
     * @param ageMs time for which the node has run since the jump
     */
    public record PastJump(long timeMs, long ageMs) {}

    /**
     * Jumps merged into one, which can only delay an expiry.
     *
     * @param ageMs time for which a node has run since the last one
     */
    public record LeftOut(long totalMs, long ageMs) {}

    private final Clock clock;
    private final Deque<Jump> jumps = new ArrayDeque<>(); // the oldest first
    private long startNanos; // later by each outage, for which the monotonic time has stood still
    private long openOutageMs;

    /**
     * Wall time minus monotonic time. It follows a step back, so that the correction of that step
     * counts as a jump: records that were appended meanwhile look older than they are.
     */
    private long courseMs;

    private long inheritsUntilMs = Long.MIN_VALUE; // monotonic

    public RetentionClock(Clock clock) {
        this.clock = clock;
        this.startNanos = clock.nanoTime();
        this.courseMs = clock.wallMs();
    }

    /** Returns what {@link #resume} needs after a restart. */
    public synchronized Memory memory() {
        long wallMs = clock.wallMs();
        long elapsedMs = elapsedMs();
        follow(wallMs - elapsedMs, elapsedMs);
        long servedMs = elapsedMs - openOutageMs;
        return new Memory(
                wallMs - openOutageMs,
                jumps.stream()
                        .map(jump ->
                                new PastJump(
                                        jump.fromCourseMs() + servedMs,
                                        Math.max(0, servedMs - jump.atMs())))
                        .toList());
    }

    /**
     * Leaves out time in which the node ran, but nobody could read. It counts as a jump.
     *
     * @param ended length of an outage that has just ended, or zero
     * @param open length of one that goes on. Only a {@link #memory} leaves it out
     */
    public synchronized void leaveOut(Duration ended, Duration open) {
        openOutageMs = open.toMillis();
        if (ended.isZero()) {
            return;
        }
        follow(clock.wallMs() - elapsedMs(), elapsedMs());
        LOG.info("an outage of {} s does not count for the age of records", ended.toSeconds());
        startNanos += ended.toNanos();
        long elapsedMs = elapsedMs();
        List<Jump> earlier = List.copyOf(jumps);
        jumps.clear();
        earlier.forEach(
                jump -> remember(new Jump(jump.fromCourseMs(), Math.min(jump.atMs(), elapsedMs))));
        remember(new Jump(courseMs, elapsedMs));
        courseMs += ended.toMillis();
    }

    /** Continues an earlier process. The time since then counts as a jump. */
    public synchronized void resume(Memory memory) {
        long elapsedMs = elapsedMs();
        jumps.clear();
        for (PastJump past : memory.jumps()) {
            remember(new Jump(past.timeMs() - elapsedMs, elapsedMs - past.ageMs()));
        }
        long formerCourseMs = memory.wallMs() - elapsedMs;
        courseMs = clock.wallMs() - elapsedMs;
        if (courseMs - formerCourseMs > TOLERANCE_MS) {
            LOG.info(
                    "this node last ran {} s ago, by its clock. That time does not count for the age of records",
                    (courseMs - formerCourseMs) / 1000);
            remember(new Jump(formerCourseMs, elapsedMs));
        }
    }

    /** Returns this node's jumps for the others, or empty if it has none. */
    public synchronized Optional<LeftOut> leftOut() {
        long elapsedMs = elapsedMs();
        follow(clock.wallMs() - elapsedMs, elapsedMs);
        return jumps.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new LeftOut(
                                courseMs - jumps.getFirst().fromCourseMs(),
                                elapsedMs - jumps.getLast().atMs()));
    }

    /** Lets a node without a memory {@link #inherit} for a while, in which the others may start. */
    public synchronized void beginToInherit() {
        inheritsUntilMs = elapsedMs() + INHERITS_FOR.toMillis();
    }

    /**
     * Takes the jumps of other nodes, if this one is new. Otherwise it would delete the records
     * that it copies from them, although they have survived those jumps.
     */
    public synchronized void inherit(LeftOut others) {
        if (elapsedMs() > inheritsUntilMs) {
            return;
        }
        LeftOut own = leftOut().orElse(new LeftOut(0, Long.MAX_VALUE));
        if (others.totalMs > own.totalMs + TOLERANCE_MS) {
            jumps.clear();
            remember(
                    new Jump(
                            courseMs - others.totalMs,
                            elapsedMs() - Math.min(others.ageMs, own.ageMs)));
        }
    }

    private long elapsedMs() {
        return (clock.nanoTime() - startNanos) / 1_000_000;
    }

    /**
     * Returns the time at which to judge whether something has reached {@code age}, in milliseconds
     * since 1970. A jump ahead is left out until it has this age itself. By then everything from
     * before the jump is old enough, whichever time is right.
     */
    public synchronized long nowMs(Duration age) {
        long wallMs = clock.wallMs();
        return timeBeforeJumps(wallMs, age).orElse(wallMs);
    }

    /**
     * Returns the time in milliseconds since 1970, or empty for a day after the wall clock jumped
     * ahead, unless it is corrected. Callers that know their age limit need no pause: see {@link
     * #nowMs(Duration)}.
     */
    public synchronized OptionalLong nowMs() {
        long wallMs = clock.wallMs();
        return timeBeforeJumps(wallMs, DOUBT).isPresent()
                ? OptionalLong.empty()
                : OptionalLong.of(wallMs);
    }

    /** Returns the time to store as the beginning of an age. */
    long wallMs() {
        return clock.wallMs();
    }

    /**
     * Returns the time without the jumps that are younger than {@code age}, or empty if none is.
     */
    private OptionalLong timeBeforeJumps(long wallMs, Duration age) {
        long elapsedMs = elapsedMs();
        follow(wallMs - elapsedMs, elapsedMs);
        for (Jump jump : jumps) {
            if (Duration.ofMillis(elapsedMs - jump.atMs()).compareTo(age) <= 0) {
                return OptionalLong.of(jump.fromCourseMs() + elapsedMs);
            }
        }
        return OptionalLong.empty();
    }

    private void follow(long presentCourseMs, long elapsedMs) {
        while (!jumps.isEmpty()
                && presentCourseMs <= jumps.getLast().fromCourseMs() + TOLERANCE_MS) {
            courseMs = jumps.removeLast().fromCourseMs();
            LOG.info("the system clock was set back after its jump ahead");
        }
        long leadMs = presentCourseMs - courseMs;
        if (leadMs > TOLERANCE_MS) {
            LOG.warn(
                    "the system clock jumped ahead by {} s. Records and groups do not expire earlier"
                            + " because of this",
                    leadMs / 1000);
            remember(new Jump(courseMs, elapsedMs));
        }
        courseMs = presentCourseMs;
    }

    private void remember(Jump jump) {
        jumps.add(jump);
        if (jumps.size() > MAX_JUMPS) { // merging the two oldest can only delay an expiry
            Jump oldest = jumps.removeFirst();
            jumps.addFirst(new Jump(oldest.fromCourseMs(), jumps.removeFirst().atMs()));
        }
    }
}
