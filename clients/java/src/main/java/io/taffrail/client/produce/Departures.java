// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Times at which the batches for one broker leave that are not full. They leave together, when the
 * oldest has lingered long enough. While the broker has many of them to answer, the next ones keep
 * growing: more tiny batches would only make it slower. Used only on the producer's thread.
 */
final class Departures {
    /** Unanswered batches from which others wait. With fewer, the network is the limit. */
    private static final int IN_FLIGHT = 8;

    /**
     * Limit of that wait for a partition that has no batch in flight, because the unanswered ones
     * may all belong to partitions that hang.
     */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(500);

    /** Partition whose open batch waits. */
    interface Partition {
        /** Returns when the open batch was started, or empty if it has left as a full one. */
        OptionalLong openSinceNanos();

        boolean hasUnanswered();

        void depart();
    }

    private final long lingerNanos;
    private final LongSupplier nanoTime;
    private final BiConsumer<Duration, Runnable> later;
    private final Set<Partition> waiting = new LinkedHashSet<>();
    private final Deque<Long> unanswered = new ArrayDeque<>(); // when the last batches left
    private OptionalLong scheduledNanos = OptionalLong.empty();

    Departures(Duration linger, LongSupplier nanoTime, BiConsumer<Duration, Runnable> later) {
        this.lingerNanos = linger.toNanos();
        this.nanoTime = nanoTime;
        this.later = later;
    }

    /** Lets an open batch leave with the next departure. */
    void add(Partition partition, long openSinceNanos) {
        waiting.add(partition);
        lookAt(dueNanos(openSinceNanos));
    }

    /**
     * Called with the time at which an acknowledged batch was sent. That counts for all batches up
     * to its departure, so that a partition that hangs does not delay the others.
     */
    void answered(long sentNanos) {
        boolean held = isHeld();
        unanswered.removeIf(departedNanos -> departedNanos - sentNanos <= 0);
        if (held && !isHeld()) {
            lookAt(nanoTime.getAsLong());
        }
    }

    /**
     * Returns whether the batches must wait for an answer. A single partition does not wait,
     * because {@link BatchPipeline} already limits its batches in flight.
     */
    private boolean isHeld() {
        return unanswered.size() >= IN_FLIGHT && waiting.size() > 1;
    }

    private long dueNanos(long openSinceNanos) {
        return openSinceNanos
                + (isHeld() ? Math.max(lingerNanos, LONGEST_WAIT.toNanos()) : lingerNanos);
    }

    private void lookAt(long nanos) {
        if (scheduledNanos.isEmpty() || nanos - scheduledNanos.getAsLong() < 0) {
            scheduledNanos = OptionalLong.of(nanos);
            later.accept(Duration.ofNanos(nanos - nanoTime.getAsLong()), () -> look(nanos));
        }
    }

    private void look(long plannedNanos) {
        if (!scheduledNanos.equals(OptionalLong.of(plannedNanos))) {
            return; // an earlier look has replaced this one
        }
        scheduledNanos = OptionalLong.empty();
        long now = nanoTime.getAsLong();
        waiting.removeIf(partition -> partition.openSinceNanos().isEmpty());
        boolean held = isHeld();
        List<Partition> free =
                waiting.stream().filter(partition -> !held || !partition.hasUnanswered()).toList();
        OptionalLong longest =
                free.stream()
                        .mapToLong(partition -> now - partition.openSinceNanos().orElse(now))
                        .max();
        if (longest.isEmpty()) {
            return;
        }
        long due = dueNanos(now - longest.getAsLong());
        if (due - now > 0) {
            lookAt(due);
        } else {
            depart(free, now);
        }
    }

    private void depart(List<Partition> leaving, long now) {
        leaving.forEach(waiting::remove);
        unanswered.addAll(Collections.nCopies(leaving.size(), now));
        while (unanswered.size() > IN_FLIGHT) {
            unanswered.remove();
        }
        leaving.forEach(Partition::depart);
    }
}
