// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.nio.ByteBuffer;

/**
 * Finds out which batches in a range of offsets were aborted, by following the log up to the
 * markers of their transactions. It needs no earlier entries, because the next marker of its
 * transaction decides a batch. The range ends early if it has many aborts. Not thread-safe.
 */
public final class AbortScan {
    private final TransactionStates states = new TransactionStates();
    private final long wantedOffset;
    private final int enoughRanges;
    private OffsetSpan span;
    private long nextOffset;

    /**
     * @param wantedOffset offset that stays in the span
     * @param enoughRanges number of aborted ranges at which the span ends early
     */
    public AbortScan(OffsetSpan span, long wantedOffset, int enoughRanges) {
        this.span = span;
        this.wantedOffset = wantedOffset;
        this.enoughRanges = enoughRanges;
        this.nextOffset = span.fromOffset();
    }

    public OffsetSpan span() {
        return span;
    }

    public long nextOffset() {
        return nextOffset;
    }

    /** Takes the next entry of the log, which must be verified. */
    public void add(ByteBuffer entry, int at) {
        if (TransactionMarkers.isMarker(entry, at)
                || (TransactionMarkers.isOfTransaction(entry, at)
                        && RecordBatchLayout.baseOffset(entry, at) < span.endOffset())) {
            states.stored(entry, at);
        }
        nextOffset = RecordBatchLayout.endOffset(entry, at);
        if (nextOffset > wantedOffset && states.aborted().size() >= enoughRanges) {
            span = span.within(0, nextOffset);
        }
    }

    /** Returns whether all batches of the span and their markers were found. */
    public boolean isComplete() {
        return nextOffset >= span.endOffset() && states.openCount() == 0;
    }

    /** Returns the transactions that have batches in the span. */
    public TransactionStates transactions() {
        return states;
    }

    /** Returns the block of the part of the span that is decided so far. */
    public AbortBlock decided() {
        return new AbortBlock(
                span.within(0, states.decidedEndOffset(nextOffset)), states.aborted());
    }

    /**
     * Returns the block of the whole span, after the last entry of the log. A decided transaction
     * lacks its marker only after an operator accepted a loss. It counts as aborted, because the
     * loss may include some of its records.
     */
    public AbortBlock atLogEnd() {
        AbortedRanges ranges = states.aborted();
        for (OpenTransactionPart open : states.open()) {
            ranges =
                    ranges.plus(
                            new AbortedRanges.Range(
                                    open.writerId(),
                                    open.number(),
                                    open.firstOffset(),
                                    nextOffset,
                                    0));
        }
        return new AbortBlock(span, ranges);
    }
}
