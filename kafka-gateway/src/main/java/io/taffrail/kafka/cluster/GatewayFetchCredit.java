// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.kafka.memory.GatewayByteBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;

/**
 * Decides how many bytes the broker may send for each partition that one Kafka connection reads,
 * and reserves the memory for them. A partition with a backlog gets credit only together with
 * memory for its records, and connections wait for that in turn. A partition at the end of its log
 * reserves nothing, because most stay idle. For the connection's thread.
 */
final class GatewayFetchCredit {
    /** Memory of a connection above which it reads no further ahead. */
    private static final int AHEAD_BYTES = 4 << 20;

    private static final int MIN_TURN_BYTES = 64 << 10;

    /** Time after which a partition that sends nothing no longer holds up others. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final GatewayByteBudget budget;
    private final KafkaQuotaState pace;
    private final Executor thread;
    private final ObjLongConsumer<GatewayFetchSlot> broker;
    private long heldBytes; // buffered and reserved
    private long batchBytes = 1 << 20; // by which a response may exceed its credit; an estimate
    private boolean awaitsMemory;

    /**
     * @param broker receives each grant
     */
    GatewayFetchCredit(
            GatewayByteBudget budget,
            KafkaQuotaState pace,
            Executor thread,
            ObjLongConsumer<GatewayFetchSlot> broker) {
        this.budget = budget;
        this.pace = pace;
        this.thread = thread;
        this.broker = broker;
    }

    /** Returns whether to read ahead. Half of the memory is only for requests that wait. */
    private boolean isPlentiful() {
        return budget.use() < 0.5;
    }

    /** Records count in the quota when they are read, so that is at most a second ahead. */
    private long aheadBytes() {
        return Math.clamp(pace.readableBytes(), MIN_TURN_BYTES, AHEAD_BYTES);
    }

    /** Grants what memory and quota allow, to the slots that have waited longest. */
    void grant(List<GatewayFetchSlot> slots, boolean requestWaits) {
        if (pace.waitMs() > 0) {
            slots.forEach(this::endTurn);
            return;
        }
        long nowNanos = System.nanoTime();
        boolean isStarved = requestWaits;
        for (GatewayFetchSlot slot : slots) {
            if (nowNanos - slot.lastTurnNanos > TURN_NANOS) {
                endTurn(slot);
            }
            isStarved &= slot.chunks.isEmpty() && slot.reservedBytes == 0;
        }
        long shareBytes =
                (isPlentiful() ? aheadBytes() : MIN_TURN_BYTES) / Math.max(1, slots.size());
        List<GatewayFetchSlot> behind = new ArrayList<>();
        for (GatewayFetchSlot slot : slots) {
            long window = window(slot, shareBytes);
            if (!slot.isOpen || Math.max(0, slot.creditBytes) + slot.bufferedBytes > window / 2) {
                continue;
            }
            if (slot.isBehind()) {
                behind.add(slot);
            } else if (isStarved || heldBytes < aheadBytes()) {
                raise(slot, window);
            }
        }
        behind.sort(Comparator.comparingLong(slot -> slot.lastTurnNanos - nowNanos));
        takeTurns(behind, Math.max(shareBytes, MIN_TURN_BYTES), isStarved);
    }

    private static long window(GatewayFetchSlot slot, long shareBytes) {
        return Math.max(1, Math.min(shareBytes, 2L * slot.wish.maxBytes()));
    }

    private void takeTurns(List<GatewayFetchSlot> behind, long shareBytes, boolean isStarved) {
        for (int i = 0; i < behind.size() && !awaitsMemory; i++) {
            GatewayFetchSlot slot = behind.get(i);
            boolean isUrgent = isStarved && i == 0;
            long window = window(slot, shareBytes);
            long needed = window - slot.bufferedBytes + Math.max(batchBytes, slot.refusedBytes);
            long bytes =
                    Math.max(0, Math.min(needed, budget.limitBytes() / 2) - slot.reservedBytes);
            if ((isUrgent || (heldBytes < aheadBytes() && isPlentiful()))
                    && budget.tryTake(bytes)) {
                beginTurn(slot, bytes, window);
            } else if (isUrgent) {
                awaitsMemory = true;
                budget.take(bytes, () -> thread.execute(() -> beginTurn(slot, bytes, window)));
            } else {
                return;
            }
        }
    }

    private void beginTurn(GatewayFetchSlot slot, long bytes, long window) {
        awaitsMemory = false;
        heldBytes += bytes;
        slot.reservedBytes += bytes;
        slot.lastTurnNanos = System.nanoTime();
        if (slot.isOpen) {
            raise(slot, window);
        } else {
            endTurn(slot);
        }
    }

    private void raise(GatewayFetchSlot slot, long window) {
        long more = window - slot.bufferedBytes - slot.creditBytes;
        if (more > 0) {
            slot.creditBytes += more;
            broker.accept(slot, more);
        }
    }

    /**
     * Takes memory for records that have arrived in so many batches. Returns false if there is
     * none.
     */
    boolean keep(GatewayFetchSlot slot, int bytes, int batches) {
        batchBytes = Math.max(bytes / batches, batchBytes / 2);
        long unreserved = Math.max(0, bytes - slot.reservedBytes);
        if (unreserved > 0 && !((slot.wanted || isPlentiful()) && budget.tryTake(unreserved))) {
            slot.refusedBytes = bytes;
            return false;
        }
        heldBytes += unreserved;
        slot.reservedBytes -= bytes - unreserved;
        slot.bufferedBytes += bytes;
        slot.refusedBytes = 0;
        return true;
    }

    /** Releases the memory for records that have not arrived. */
    void endTurn(GatewayFetchSlot slot) {
        if (slot.reservedBytes > 0) {
            heldBytes -= slot.reservedBytes;
            budget.release(slot.reservedBytes);
            slot.reservedBytes = 0;
        }
    }

    /** Passes the memory of buffered records on to the caller, who releases it. */
    void handOut(GatewayFetchSlot slot, long bytes) {
        heldBytes -= bytes;
        slot.bufferedBytes -= bytes;
    }

    void discardRecords(GatewayFetchSlot slot) {
        budget.release(slot.bufferedBytes);
        handOut(slot, slot.bufferedBytes);
        slot.chunks.clear();
    }
}
