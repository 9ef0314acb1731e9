// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Links between nodes, one for each direction. Data on a blocked link is held until the link is
 * healed, as TCP does during a short network failure. Data on a slow link is delayed. Thread-safe.
 */
public final class Links {
    /** Id of all programs that are not nodes. */
    public static final int CLIENTS = -1;

    private final Set<Way> cut = new HashSet<>();
    private final Map<Way, Duration> delays = new HashMap<>();
    private final Map<Way, Long> held = new HashMap<>();
    private long passedBytes;

    /** Link from one node to another. */
    private record Way(int from, int to) {}

    /** Blocks one direction on all connections, whichever side opened them. */
    public synchronized void cut(int from, int to) {
        cut.add(new Way(from, to));
    }

    /** Blocks both directions. */
    public synchronized void cutBoth(int one, int other) {
        cut(one, other);
        cut(other, one);
    }

    /** Delays each piece of data in one direction by {@code delay}. */
    public synchronized void delay(int from, int to, Duration delay) {
        delays.put(new Way(from, to), delay);
    }

    /** Unblocks all links and releases the data that is held. */
    public synchronized void heal() {
        cut.clear();
        delays.clear();
        notifyAll();
    }

    /**
     * Returns how many pieces of data were held or delayed on a link so far. Tests use it as proof
     * that a fault had an effect.
     */
    public synchronized long hindered(int from, int to) {
        return held.getOrDefault(new Way(from, to), 0L);
    }

    /**
     * Returns when a piece of data may pass: at once, after the delay, or when the link is healed.
     */
    void pass(int from, int to) throws InterruptedException {
        Duration delay = awaitOpen(new Way(from, to));
        TimeUnit.NANOSECONDS.sleep(delay.toNanos());
    }

    synchronized void count(int bytes) {
        passedBytes += bytes;
    }

    /** Returns the bytes that have passed on all links so far. */
    public synchronized long passedBytes() {
        return passedBytes;
    }

    private synchronized Duration awaitOpen(Way way) throws InterruptedException {
        if (cut.contains(way) || delays.containsKey(way)) {
            held.merge(way, 1L, Long::sum);
        }
        while (cut.contains(way)) {
            wait();
        }
        return delays.getOrDefault(way, Duration.ZERO);
    }
}
