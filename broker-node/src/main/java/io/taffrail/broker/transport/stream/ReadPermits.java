// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Limits how many slots (partitions) of one stream read their logs on other threads at the same
 * time. A read holds its permit until its result is delivered, which limits the memory of the
 * stream. A read that takes long loses its permit, so that a log that hangs does not stop the other
 * slots.
 *
 * <p>Reads with a small {@link AdaptiveReadSize} get more permits. On busy processors a change of
 * threads and back takes milliseconds, so a few small reads at a time are slower than a producer.
 * Belongs to the stream's thread.
 */
final class ReadPermits {
    private static final Duration PATIENCE = Duration.ofMillis(250);

    /** Limits for a kind of reads. */
    enum Kind {
        /** Reads of entries that were just appended. */
        TAIL(4, 8 << 20, false),
        /**
         * Reads of a backlog. Without rounds, quick slots would use up the credit of the others.
         */
        OTHER(1, 1 << 20, true);

        private final int atOnce;
        private final int bytesAtOnce;
        private final boolean inRounds;

        /**
         * @param bytesAtOnce sum of the limits of all reads, below which more than {@code atOnce}
         *     may start
         * @param inRounds whether the reads that started together must all end before the next ones
         */
        Kind(int atOnce, int bytesAtOnce, boolean inRounds) {
            this.atOnce = atOnce;
            this.bytesAtOnce = bytesAtOnce;
            this.inRounds = inRounds;
        }
    }

    private final Kind kind;
    private final ServerStream<?, ?> stream;
    private final Consumer<SlotSender.Slot> wake;
    private final Set<SlotSender.Slot> waiting = new LinkedHashSet<>();
    private final Set<SlotSender.Slot> invited = new HashSet<>(); // may read in their next step
    private final List<ReadPermit> taken = new ArrayList<>();
    private long takenBytes;
    private boolean roundEnds;
    private boolean watching;

    ReadPermits(Kind kind, ServerStream<?, ?> stream, Consumer<SlotSender.Slot> wake) {
        this.kind = kind;
        this.stream = stream;
        this.wake = wake;
    }

    /** Allows one read to run, and lasts until its result is delivered. */
    final class ReadPermit {
        private final int limitBytes;
        private boolean reading = true;

        private ReadPermit(int limitBytes) {
            this.limitBytes = limitBytes;
        }

        /** Called when the read has returned, and its result waits for the receiver. */
        void returned() {
            reading = false;
        }

        /** Passes the turn to the slot that has waited longest. */
        void end() {
            if (taken.remove(this)) {
                takenBytes -= limitBytes;
                roundEnds = kind.inRounds && !taken.isEmpty();
            }
            invite();
        }
    }

    /** Returns whether the slot may take a turn now. If not, it is woken when it may. */
    boolean isFreeFor(SlotSender.Slot slot) {
        if (invited.contains(slot) || hasRoom()) {
            return true;
        }
        waiting.add(slot);
        watch();
        return false;
    }

    ReadPermit take(SlotSender.Slot slot, int limitBytes) {
        ReadPermit turn = new ReadPermit(limitBytes);
        invited.remove(slot);
        taken.add(turn);
        takenBytes += limitBytes;
        invite();
        watch();
        return turn;
    }

    /** Called after a step of the slot. Passes on a turn that it did not take. */
    void stepped(SlotSender.Slot slot) {
        if (invited.remove(slot)) {
            invite();
        }
    }

    void forget(SlotSender.Slot slot) {
        waiting.remove(slot);
        stepped(slot);
    }

    int waitingSlots() {
        return waiting.size() + taken.size();
    }

    private boolean hasRoom() {
        return taken.size() + invited.size() < kind.atOnce
                || (invited.isEmpty() && !roundEnds && takenBytes < kind.bytesAtOnce);
    }

    private void invite() {
        while (hasRoom() && !waiting.isEmpty()) {
            SlotSender.Slot next = waiting.iterator().next();
            waiting.remove(next);
            invited.add(next);
            wake.accept(next);
        }
    }

    /** Ends the present turns after {@link #PATIENCE} if their reads have not returned by then. */
    private void watch() {
        if (watching || waiting.isEmpty() || taken.stream().noneMatch(turn -> turn.reading)) {
            return;
        }
        watching = true;
        List<ReadPermit> present = List.copyOf(taken);
        stream.after(
                PATIENCE,
                () -> {
                    watching = false;
                    present.stream().filter(turn -> turn.reading).forEach(ReadPermit::end);
                    watch();
                });
    }
}
