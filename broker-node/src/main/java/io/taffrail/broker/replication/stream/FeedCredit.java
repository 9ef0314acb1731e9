// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.transport.stream.SlotSender;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Counts the bytes that a leader may still send on one replication stream, as granted by the
 * follower. It divides this credit among the stream's partitions, so that none takes all of it.
 * Used only on the thread of its {@code ReplicaFeed}.
 */
final class FeedCredit {
    /** Longer runs cost no less for each byte. */
    private static final int MAX_RUN_BYTES = 1 << 20;

    private static final int MIN_SHARE_BYTES = 64 << 10;
    private static final int PARTS = 4;
    private static final long MAX_BYTES = 1L << 40;

    private final SlotSender pump;
    private final Set<SlotSender.Slot> waiting = new LinkedHashSet<>();
    private long bytes;

    FeedCredit(SlotSender pump) {
        this.pump = pump;
    }

    void grant(long granted) {
        bytes = Math.min(bytes + granted, MAX_BYTES);
        if (bytes > 0 && !waiting.isEmpty()) {
            waiting.forEach(pump::enqueue);
            waiting.clear();
        }
    }

    /**
     * Takes credit for one run of the slot: a part of what each waiting slot could get, so that
     * none takes everything. If there is none, returns 0, and the slot gets a turn when there is.
     *
     * @param queuedSlots number of slots that wait outside of the pump
     * @param wantedBytes size that the share has even if many slots wait, within a part of the
     *     credit
     */
    int takeShare(SlotSender.Slot slot, int queuedSlots, int wantedBytes) {
        if (bytes <= 0) {
            waiting.add(slot);
            return 0;
        }
        long fair =
                Math.max(
                        Math.max(MIN_SHARE_BYTES, Math.min(wantedBytes, bytes / PARTS)),
                        bytes / PARTS / Math.max(pump.waitingSlots() + 1, queuedSlots));
        int share = (int) Math.min(MAX_RUN_BYTES, Math.min(fair, bytes));
        bytes -= share;
        return share;
    }

    /** Returns the size that the next share has at least. It is 0 if there is no credit. */
    int leastShare() {
        return (int) Math.max(0, Math.min(MIN_SHARE_BYTES, bytes));
    }

    /** Corrects a share to the bytes that were sent: fewer, or one entry that is larger. */
    void settle(int share, int sentBytes) {
        grant((long) share - sentBytes);
    }

    void forget(SlotSender.Slot slot) {
        waiting.remove(slot);
    }
}
