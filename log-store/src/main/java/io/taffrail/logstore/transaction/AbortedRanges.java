// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.pcollections.TreePSet;

/** Parts of a log that hold aborted batches. Immutable. */
public final class AbortedRanges {
    private static final Comparator<Range> ORDER =
            Comparator.comparingLong(Range::writerId)
                    .thenComparingInt(Range::number)
                    .thenComparingLong(Range::markerOffset);

    public static final AbortedRanges NONE = new AbortedRanges(TreePSet.empty(ORDER));

    private final TreePSet<Range> ranges;

    /** The batches of a transaction between two offsets are aborted from a sequence on. */
    record Range(
            long writerId, int number, long firstOffset, long markerOffset, int firstSequence) {}

    private AbortedRanges(TreePSet<Range> ranges) {
        this.ranges = ranges;
    }

    /** Returns whether an entry is an aborted batch. Needs only its header. */
    public boolean contains(ByteBuffer entry, int at) {
        if (ranges.isEmpty()
                || RecordBatchLayout.flags(entry, at) != RecordBatchLayout.FLAG_TRANSACTIONAL) {
            return false;
        }
        TransactionId id = TransactionId.of(entry, at);
        long offset = RecordBatchLayout.baseOffset(entry, at);
        Range next = ranges.ceiling(new Range(id.writerId(), id.number(), offset, offset, 0));
        return next != null
                && next.writerId == id.writerId()
                && next.number == id.number()
                && next.firstOffset <= offset
                && next.firstSequence <= RecordBatchLayout.baseSequence(entry, at);
    }

    public int size() {
        return ranges.size();
    }

    Set<Range> ranges() {
        return ranges;
    }

    AbortedRanges plus(Range range) {
        return new AbortedRanges(ranges.plus(range));
    }

    /** Leaves out the ranges whose markers are below {@code offset}. */
    AbortedRanges from(long offset) {
        List<Range> below = ranges.stream().filter(range -> range.markerOffset < offset).toList();
        return below.isEmpty() ? this : new AbortedRanges(ranges.minusAll(below));
    }
}
