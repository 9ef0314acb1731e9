// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.netty.buffer.Unpooled;
import io.taffrail.broker.stream.ByteBudget;
import io.taffrail.logstore.RecentEntries;
import io.taffrail.logstore.transaction.Visibility;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Planner of a slot's next read. Decides whether there are records to read, whether they are in
 * memory, how many bytes to read, and whether to wait for more. All methods except {@link #read}
 * belong to the stream's thread.
 */
final class SlotReads {
    private final FetchParts parts;
    private final FetchTerms terms;
    private final Credit credit;

    private boolean atTail;
    private long atTailNanos;
    private Future<?> holding; // null unless a response waits for min_bytes
    private boolean heldEnough;

    SlotReads(FetchParts parts, FetchTerms terms, Credit credit) {
        this.parts = parts;
        this.terms = terms;
        this.credit = credit;
    }

    /**
     * Returns whether there are entries that the client may read. If not, the client is at the tail
     * of the log.
     */
    boolean hasVisible(ReadableLog log, long nextOffset) {
        Optional<Visibility> visible = log.visibility();
        if (visible.isPresent() && nextOffset >= visible.get().endOffset()) {
            atTail = true;
            atTailNanos = nanoTime();
        }
        return visible.isPresent() && nextOffset < visible.get().endOffset();
    }

    /**
     * Returns whether the read only copies from the page cache. This needs a client that was at the
     * tail very recently, so that everything it reads is still in memory, and batches that are sent
     * unchanged.
     */
    boolean isInMemory() {
        return atTail
                && nanoTime() - atTailNanos < parts.services().limits().tailAge().toNanos()
                && !terms.decoded()
                && terms.acceptsAll();
    }

    /** Returns the maximum size of the next response. */
    int wantedBytes() {
        int contentBytes = ReadPlan.maxContentBytes(terms.maxMessageBytes());
        int responseBytes = Math.max(1, Math.min(terms.maxResponseBytes(), contentBytes));
        return (int) Math.min(responseBytes, credit.bytes());
    }

    ReadPlan plan(ReadableLog log, Visibility visible, long nextOffset, int maxBytes) {
        int minBytes = heldEnough ? 0 : Math.min(terms.minBytes(), maxBytes);
        return new ReadPlan(
                log,
                visible,
                nextOffset,
                terms.endOffset(),
                minBytes,
                maxBytes,
                terms.maxMessageBytes(),
                credit.bytes(),
                credit.records());
    }

    /**
     * Returns entries that can be had without another thread, if they are enough for the client.
     */
    Optional<RecentEntries> recent(ReadableLog log, Visibility visible, long nextOffset) {
        return log.leader()
                .readRecent(
                        nextOffset,
                        visible.endOffset(),
                        Math.min(wantedBytes(), ByteBudget.FLOOR_BYTES))
                .filter(recent -> recent.entries().remaining() >= terms.minBytes());
    }

    ReadOutcome of(ReadPlan plan, RecentEntries recent) {
        return LogReads.batches(plan, terms.accepted(), Unpooled.wrappedBuffer(recent.entries()));
    }

    /** Reads from the log, on any thread. Releases the charge if the read throws an exception. */
    ReadOutcome read(ReadPlan plan, ByteBudget.Charge charge) {
        boolean complete = false;
        try {
            ReadOutcome outcome =
                    terms.decoded()
                            ? parts.services().reads().records(plan)
                            : parts.services()
                                    .reads()
                                    .batches(plan, terms.accepted(), parts.stream().sendsFiles());
            complete = true;
            return outcome;
        } finally {
            if (!complete) {
                charge.release();
            }
        }
    }

    /**
     * Waits because less than {@code min_bytes} is available. Calls {@code whenOver} after the
     * client's maximum wait.
     */
    void holdBack(Runnable whenOver) {
        if (holding == null) {
            holding =
                    parts.services()
                            .environment()
                            .timer()
                            .schedule(
                                    () -> parts.stream().later(() -> stopHolding(whenOver)),
                                    terms.maxWait().toMillis(),
                                    TimeUnit.MILLISECONDS);
        }
    }

    private void stopHolding(Runnable whenOver) {
        if (holding != null) {
            heldEnough = true;
            whenOver.run();
        }
    }

    /** Stops waiting for {@code min_bytes}. Called when a response is sent or the slot ends. */
    void cancelHolding() {
        if (holding != null) {
            holding.cancel(false);
            holding = null;
        }
        heldEnough = false;
    }

    private long nanoTime() {
        return parts.services().environment().clock().nanoTime();
    }
}
