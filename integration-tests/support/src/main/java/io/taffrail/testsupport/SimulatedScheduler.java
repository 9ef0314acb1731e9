// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.time.Duration;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * Simulated time. Events run one after the other, on the thread that calls this object. Time passes
 * only between events. The seed decides the order of events at the same time. The same seed and the
 * same events give the same run.
 *
 * <p>Times are nanoseconds since the start. Not thread-safe.
 */
public final class SimulatedScheduler {
    private record Event(long atNanos, int tieBreak, long number, Runnable action)
            implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            // A composed comparator would take a tenth of a simulation's time.
            if (atNanos != other.atNanos) {
                return Long.compare(atNanos, other.atNanos);
            }
            return tieBreak != other.tieBreak
                    ? Integer.compare(tieBreak, other.tieBreak)
                    : Long.compare(number, other.number);
        }
    }

    private static final long SOON_NANOS = 5_000_000;

    // Most events are due soon. In one queue, each would be sorted past thousands of timeouts.
    private final PriorityQueue<Event> soon = new PriorityQueue<>();
    private final PriorityQueue<Event> later = new PriorityQueue<>();
    private final Random random;
    private long nowNanos;
    private long count;

    public SimulatedScheduler(long seed) {
        random = new Random(seed);
    }

    /** Returns the source of all random decisions. */
    public Random random() {
        return random;
    }

    public long nanoTime() {
        return nowNanos;
    }

    /** Returns how many events were added so far. */
    public long events() {
        return count;
    }

    /** Runs {@code action} after {@code delay}. A negative delay counts as 0. */
    public void after(Duration delay, Runnable action) {
        afterNanos(delay.toNanos(), action);
    }

    /** Runs {@code action} after {@code delayNanos}. A negative delay counts as 0. */
    public void afterNanos(long delayNanos, Runnable action) {
        long at = nowNanos + Math.max(0, delayNanos);
        (delayNanos < SOON_NANOS ? soon : later)
                .add(new Event(at, random.nextInt(), ++count, action));
    }

    /** Runs the next event. Returns false if there is none. */
    public boolean runNext() {
        return runNextUpTo(Long.MAX_VALUE);
    }

    private boolean runNextUpTo(long endNanos) {
        boolean isSoon =
                later.isEmpty() || (!soon.isEmpty() && soon.peek().compareTo(later.peek()) < 0);
        PriorityQueue<Event> events = isSoon ? soon : later;
        if (events.isEmpty() || events.peek().atNanos() > endNanos) {
            return false;
        }
        Event next = events.poll();
        nowNanos = next.atNanos();
        next.action().run();
        return true;
    }

    /** Moves the time forward, and runs all events that become due. */
    public void runFor(Duration time) {
        runUntil(() -> false, time);
    }

    /**
     * Runs events until {@code condition} is true. Checks it after each event. Returns false if it
     * is still false after {@code atMost}.
     */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        long end = nowNanos + atMost.toNanos();
        while (!condition.getAsBoolean()) {
            if (!runNextUpTo(end)) {
                nowNanos = end;
                return condition.getAsBoolean();
            }
        }
        return true;
    }
}
