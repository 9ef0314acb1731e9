// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Decides when a producer sends the batches for one broker that are not full. They are sent
 * together, when the oldest has lingered long enough. While the broker has many of them to answer,
 * the next ones keep growing: more tiny batches would only make it slower. A short linger time does
 * not apply to the first batch after a pause, which would probably gather nothing.
 *
 * <p>A backlog is sent in portions, the oldest batches first. Most of the producer's buffer then
 * belongs to batches that still grow, so they become several times as large as if all were sent at
 * once. A batch that fills up meanwhile keeps its place too, and is sent with those behind it, so
 * that the broker forces them all with one fsync. Used only on the producer's thread.
 */
final class LingerSchedule {
    /** Unanswered batches from which others wait. With fewer, the network is the limit. */
    private static final int IN_FLIGHT = 8;

    /** Unanswered portions of a backlog. The broker writes one while it forces another. */
    private static final int PORTIONS = 4;

    /**
     * Silence of the broker after which partitions that have no batch in flight stop waiting,
     * because the unanswered ones may all belong to partitions that hang.
     */
    private static final long LONGEST_SILENCE_NANOS = Duration.ofMillis(500).toNanos();

    /** Size from which a batch counts by its bytes. Smaller ones are limited by their number. */
    private static final int LARGE_BYTES = 32 << 10;

    /** Longest linger time that a pause cancels. A user who sets more wants large batches. */
    private static final Duration SHORT_LINGER = Duration.ofMillis(5);

    /** Partition whose open batch waits. */
    interface Partition {
        /** Returns when the oldest batch that was never sent was started, if there is one. */
        OptionalLong unsentSinceNanos();

        int unsentBytes();

        boolean hasUnanswered();

        void depart();
    }

    private record Departure(long nanos, int batches) {}

    /** Batches that could leave together. */
    private record Portion(List<Partition> partitions, long sinceNanos, boolean isFull) {}

    private record Sent(long nanos, int bytes) {}

    private final long lingerNanos;
    private final LongSupplier windowBytes;
    private final LongSupplier nanoTime;
    private final BiConsumer<Duration, Runnable> later;
    private final Map<Partition, Long> waiting = new LinkedHashMap<>(); // with the batch's start
    private final Deque<Departure> unanswered = new ArrayDeque<>();
    private final Set<Partition> kept = new HashSet<>(); // waiting ones with a sealed batch
    private final Deque<Sent> large = new ArrayDeque<>(); // unanswered, full or not
    private long largeBytes;
    private final boolean lingerIsShort;
    private long answeredNanos;
    private long lastSentNanos;
    private OptionalLong hurriedNanos = OptionalLong.empty();
    private OptionalLong scheduledNanos = OptionalLong.empty();

    /**
     * @param windowBytes returns how much of a backlog may be in flight
     */
    LingerSchedule(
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
    void sent(int bytes, long sentNanos) {
        lastSentNanos = nanoTime.getAsLong();
        if (bytes >= LARGE_BYTES) {
            large.add(new Sent(sentNanos, bytes));
            largeBytes += bytes;
        }
    }

    /** Lets an open batch leave after those that were added before it. */
    void add(Partition partition, long openSinceNanos) {
        Long known = waiting.get(partition);
        if (known == null || known != openSinceNanos) {
            waiting.remove(partition);
            waiting.put(partition, openSinceNanos);
            if (isHurried(openSinceNanos)) { // so the younger batches before it must hurry too
                hurriedNanos = OptionalLong.of(nanoTime.getAsLong());
            }
        }
        lookAt(dueNanos(openSinceNanos, isHeld()));
    }

    /**
     * Returns whether a partition's sealed batches wait for its departure, because they would only
     * queue behind a backlog. The wait is limited, because a busy partition alone can fill the
     * window.
     */
    boolean keeps(Partition partition) {
        Long sinceNanos = waiting.get(partition);
        boolean isKept =
                sinceNanos != null
                        && nanoTime.getAsLong() - sinceNanos < BatchQueue.GROWTH_NANOS
                        && waiting.size() > 1
                        && isBusy(2);
        if (isKept) {
            kept.add(partition);
            lookAt(dueNanos(sinceNanos, isHeld()));
        } else {
            kept.remove(partition);
        }
        return isKept;
    }

    /** Returns whether large batches take at least this part of the window. */
    private boolean isBusy(int divisor) {
        return largeBytes > 0 && largeBytes >= windowBytes.getAsLong() / divisor;
    }

    /**
     * Ends the lingering of the batches that were started by this time, because the buffer is full
     * or a commit waits for them.
     */
    void hurry(long nanos) {
        hurriedNanos = OptionalLong.of(nanos);
        if (!isHeld() || unanswered.size() < PORTIONS) {
            lookAt(nanos);
        }
    }

    /**
     * Called with the time at which an acknowledged batch was sent. That counts for all batches up
     * to its departure, so that a partition that hangs does not delay the others.
     */
    void answered(long sentNanos) {
        boolean wasHeld = isHeld() || isBusy(1);
        boolean isNews = unanswered.removeIf(departure -> departure.nanos() - sentNanos <= 0);
        while (!large.isEmpty() && large.element().nanos() - sentNanos <= 0) {
            largeBytes -= large.remove().bytes();
            isNews = true;
        }
        if (isNews) {
            answeredNanos = nanoTime.getAsLong();
            if (wasHeld) {
                lookAt(answeredNanos);
            }
        }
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

    private boolean isHurried(long sinceNanos) {
        return hurriedNanos.isPresent() && hurriedNanos.getAsLong() - sinceNanos >= 0;
    }

    private long dueNanos(long sinceNanos, boolean awaitsAnswer) {
        boolean hurried = isHurried(sinceNanos);
        boolean afterPause =
                lingerIsShort && unanswered.isEmpty() && sinceNanos - lastSentNanos >= lingerNanos;
        long silenceNanos = Math.max(0, answeredNanos - sinceNanos) + LONGEST_SILENCE_NANOS;
        return sinceNanos
                + Math.max(
                        !kept.isEmpty() || hurried || afterPause ? 0 : lingerNanos,
                        awaitsAnswer ? silenceNanos : 0);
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
            boolean lacksRoom = next.isFull() && waiting.size() > 1 && isBusy(1);
            long due = dueNanos(next.sinceNanos(), (held && !passes) || lacksRoom);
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
            OptionalLong since = partition.unsentSinceNanos();
            if (since.isEmpty()) {
                all.remove();
                kept.remove(partition);
            } else if (!held || !partition.hasUnanswered()) {
                partitions.add(partition);
                roomBytes -= partition.unsentBytes();
                ageNanos = Math.max(ageNanos, now - since.getAsLong());
            }
        }
        return new Portion(partitions, now - ageNanos, roomBytes <= 0);
    }

    private void depart(Portion portion, long now) {
        portion.partitions().forEach(waiting::remove);
        portion.partitions().forEach(kept::remove);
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
