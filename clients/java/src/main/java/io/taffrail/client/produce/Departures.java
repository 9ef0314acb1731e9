// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Times at which the batches for one broker leave that are not full. They leave together, when the
 * oldest has lingered long enough. While the broker has many of them to answer, the next ones keep
 * growing: more tiny batches would only make it slower. A short linger time does not apply to the
 * first batch after a pause, which would probably gather nothing.
 *
 * <p>A backlog leaves in portions, the oldest batches first. Most of the producer's buffer then
 * belongs to batches that still grow, so they become several times as large as if all left at once.
 * Used only on the producer's thread.
 */
final class Departures {
    /** Unanswered batches from which others wait. With fewer, the network is the limit. */
    private static final int IN_FLIGHT = 8;

    /** Unanswered portions of a backlog. The broker writes one while it forces another. */
    private static final int PORTIONS = 4;

    /**
     * Silence of the broker after which partitions that have no batch in flight stop waiting,
     * because the unanswered ones may all belong to partitions that hang.
     */
    private static final long LONGEST_SILENCE_NANOS = Duration.ofMillis(500).toNanos();

    /** Longest linger time that a pause cancels. A user who sets more wants large batches. */
    private static final Duration SHORT_LINGER = Duration.ofMillis(5);

    /** Partition whose open batch waits. */
    interface Partition {
        /** Returns when the open batch was started, or empty if it has left as a full one. */
        OptionalLong openSinceNanos();

        int openBytes();

        boolean hasUnanswered();

        void depart();
    }

    private record Departure(long nanos, int batches) {}

    /** Batches that could leave together. */
    private record Portion(List<Partition> partitions, long sinceNanos, boolean isFull) {}

    private final long lingerNanos;
    private final LongSupplier windowBytes;
    private final LongSupplier nanoTime;
    private final BiConsumer<Duration, Runnable> later;
    private final Map<Partition, Long> waiting = new LinkedHashMap<>(); // with the batch's start
    private final Deque<Departure> unanswered = new ArrayDeque<>();
    private final boolean lingerIsShort;
    private long answeredNanos;
    private long lastSentNanos;
    private OptionalLong hurriedNanos = OptionalLong.empty();
    private OptionalLong scheduledNanos = OptionalLong.empty();

    /**
     * @param windowBytes returns how much of a backlog may be in flight
     */
    Departures(
            Duration linger,
            LongSupplier windowBytes,
            LongSupplier nanoTime,
            BiConsumer<Duration, Runnable> later) {
        this.lingerNanos = linger.toNanos();
        this.windowBytes = windowBytes;
        this.nanoTime = nanoTime;
        this.later = later;
        this.lingerIsShort = isShort(linger);
        this.answeredNanos = nanoTime.getAsLong();
        this.lastSentNanos = answeredNanos;
    }

    static boolean isShort(Duration linger) {
        return linger.compareTo(SHORT_LINGER) <= 0;
    }

    /** Called when a batch is sent to this broker, whether it is full or not. */
    void sent() {
        lastSentNanos = nanoTime.getAsLong();
    }

    /** Lets an open batch leave after those that were added before it. */
    void add(Partition partition, long openSinceNanos) {
        Long known = waiting.putIfAbsent(partition, openSinceNanos);
        if (known != null && known != openSinceNanos) {
            waiting.remove(partition);
            waiting.put(partition, openSinceNanos);
        }
        lookAt(dueNanos(openSinceNanos, isHeld()));
    }

    /**
     * Ends the lingering of the batches that could not grow, because the buffer was full at this
     * time.
     */
    void hurry(long fullNanos) {
        hurriedNanos = OptionalLong.of(fullNanos);
        if (!isHeld() || unanswered.size() < PORTIONS) {
            lookAt(fullNanos);
        }
    }

    /**
     * Called with the time at which an acknowledged batch was sent. That counts for all batches up
     * to its departure, so that a partition that hangs does not delay the others.
     */
    void answered(long sentNanos) {
        if (unanswered.isEmpty() || unanswered.element().nanos() - sentNanos > 0) {
            return;
        }
        answeredNanos = nanoTime.getAsLong();
        if (isHeld()) {
            lookAt(answeredNanos);
        }
        unanswered.removeIf(departure -> departure.nanos() - sentNanos <= 0);
    }

    /**
     * Returns whether the batches must wait for an answer. A single partition does not wait,
     * because {@link BatchPipeline} already limits its batches in flight.
     */
    private boolean isHeld() {
        int batches = 0;
        for (Departure departure : unanswered) {
            batches += departure.batches();
        }
        return batches >= IN_FLIGHT && waiting.size() > 1;
    }

    private long dueNanos(long sinceNanos, boolean awaitsAnswer) {
        boolean hurried = hurriedNanos.isPresent() && hurriedNanos.getAsLong() - sinceNanos >= 0;
        boolean afterPause =
                lingerIsShort && unanswered.isEmpty() && sinceNanos - lastSentNanos >= lingerNanos;
        long silenceNanos = Math.max(0, answeredNanos - sinceNanos) + LONGEST_SILENCE_NANOS;
        return sinceNanos
                + Math.max(
                        hurried || afterPause ? 0 : lingerNanos, awaitsAnswer ? silenceNanos : 0);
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
        boolean held = isHeld();
        Portion next = nextPortion(held, now);
        if (held && !isHeld()) {
            lookAt(now); // the other batches have left as full ones
        } else if (!next.partitions().isEmpty()) {
            boolean passes = next.isFull() && unanswered.size() < PORTIONS;
            long due = dueNanos(next.sinceNanos(), held && !passes);
            if (due - now > 0) {
                lookAt(due);
            } else {
                depart(next, now);
            }
        }
    }

    /** Returns the oldest batches, and forgets those among them that have left. */
    private Portion nextPortion(boolean held, long now) {
        List<Partition> partitions = new ArrayList<>();
        long roomBytes = Math.max(1, windowBytes.getAsLong() / PORTIONS);
        long ageNanos = 0;
        for (var all = waiting.keySet().iterator(); all.hasNext() && roomBytes > 0; ) {
            Partition partition = all.next();
            OptionalLong since = partition.openSinceNanos();
            if (since.isEmpty()) {
                all.remove();
            } else if (!held || !partition.hasUnanswered()) {
                partitions.add(partition);
                roomBytes -= partition.openBytes();
                ageNanos = Math.max(ageNanos, now - since.getAsLong());
            }
        }
        return new Portion(partitions, now - ageNanos, roomBytes <= 0);
    }

    private void depart(Portion portion, long now) {
        portion.partitions().forEach(waiting::remove);
        unanswered.add(new Departure(now, portion.partitions().size()));
        if (unanswered.size() > IN_FLIGHT) {
            unanswered.remove();
        }
        portion.partitions().forEach(Partition::depart);
        if (portion.isFull()) {
            lookAt(now);
        }
    }
}
