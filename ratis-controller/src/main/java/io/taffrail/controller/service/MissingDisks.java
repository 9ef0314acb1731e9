// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Brokers that run without their old disk, and wait for an operator (P2). Thread-safe. */
final class MissingDisks {
    /** Such a broker registers again every 2 s. */
    private static final long MEMORY_NANOS = Duration.ofSeconds(10).toNanos();

    private final Map<Integer, Long> refusedNanos = new TreeMap<>(); // by broker id

    /** Called when a registration was refused for a missing disk. */
    synchronized void refused(int brokerId, long nowNanos) {
        refusedNanos.put(brokerId, nowNanos);
    }

    /** Called when a broker is registered. */
    synchronized void accepted(int brokerId) {
        refusedNanos.remove(brokerId);
    }

    /** Returns the ids of the brokers that still wait, sorted. */
    synchronized List<Integer> list(long nowNanos) {
        refusedNanos.values().removeIf(then -> nowNanos - then > MEMORY_NANOS);
        return List.copyOf(refusedNanos.keySet());
    }
}
