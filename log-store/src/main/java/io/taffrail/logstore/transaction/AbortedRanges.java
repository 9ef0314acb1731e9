// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Comparator;
import java.util.Set;
import org.pcollections.TreePSet;

/**
 * Holds the offset ranges of a log's aborted transactions, and tells readers whether a batch was
 * aborted. Ranges that were evicted from memory are looked up on disk. Immutable.
 */
public final class AbortedRanges {
    private static final Comparator<Range> ORDER =
            Comparator.comparingLong(Range::writerId)
                    .thenComparingInt(Range::number)
                    .thenComparingLong(Range::markerOffset);

    private static final Lookup NO_LOOKUP =
            offset -> {
                throw new IllegalStateException(
                        "the aborted ranges at offset " + offset + " are not in memory");
            };

    public static final AbortedRanges NONE =
            new AbortedRanges(TreePSet.empty(ORDER), OffsetSpan.EMPTY, NO_LOOKUP);

    private final TreePSet<Range> ranges;
    private final OffsetSpan evicted;
    private final Lookup lookup;

    /** The batches of a transaction between two offsets are aborted from a sequence on. */
    record Range(
            long writerId, int number, long firstOffset, long markerOffset, int firstSequence) {
        static final int BYTES = 32;

        static Range read(ByteBuffer bytes) {
            return new Range(
                    bytes.getLong(),
                    bytes.getInt(),
                    bytes.getLong(),
                    bytes.getLong(),
                    bytes.getInt());
        }

        void writeTo(ByteBuffer bytes) {
            bytes.putLong(writerId).putInt(number);
            bytes.putLong(firstOffset).putLong(markerOffset).putInt(firstSequence);
        }

        boolean touches(OffsetSpan span) {
            return firstOffset < span.endOffset() && markerOffset >= span.fromOffset();
        }
    }

    /** Source of the ranges that are not in memory. */
    public interface Lookup {
        /** Returns at least the ranges that touch {@code offset}. */
        AbortedRanges at(long offset) throws IOException;
    }

    private AbortedRanges(TreePSet<Range> ranges, OffsetSpan evicted, Lookup lookup) {
        this.ranges = ranges;
        this.evicted = evicted;
        this.lookup = lookup;
    }

    static AbortedRanges of(Collection<Range> ranges) {
        return new AbortedRanges(TreePSet.from(ORDER, ranges), OffsetSpan.EMPTY, NO_LOOKUP);
    }

    /**
     * Returns whether an entry is an aborted batch. Needs only its header. If the log keeps aborted
     * ranges on disk, this may read them, but never for an entry from {@code readRecent}.
     *
     * @throws UncheckedIOException if they cannot be read. If its cause is a {@code
     *     SliceRevokedException}, the log has changed: get a new {@link Visibility} and read again
     */
    public boolean contains(ByteBuffer entry, int at) {
        if (isEmpty()
                || !TransactionMarkers.isOfTransaction(entry, at)
                || TransactionMarkers.isMarker(entry, at)) {
            return false;
        }
        // Not the base offset, because the log start may lie inside the entry.
        long lastOffset = RecordBatchLayout.lastOffset(entry, at);
        try {
            return containsInMemory(entry, at)
                    || (evicted.contains(lastOffset)
                            && lookup.at(lastOffset).containsInMemory(entry, at));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean containsInMemory(ByteBuffer entry, int at) {
        TransactionId id = TransactionId.of(entry, at);
        long offset = RecordBatchLayout.baseOffset(entry, at);
        Range next = ranges.ceiling(new Range(id.writerId(), id.number(), offset, offset, 0));
        return next != null
                && next.writerId == id.writerId()
                && next.number == id.number()
                && next.firstOffset <= offset
                && next.firstSequence <= RecordBatchLayout.baseSequence(entry, at);
    }

    /** Returns the number of ranges in memory. */
    public int size() {
        return ranges.size();
    }

    boolean isEmpty() {
        return ranges.isEmpty() && evicted.isEmpty();
    }

    Set<Range> ranges() {
        return ranges;
    }

    /** Returns the offsets whose ranges may have left the memory. */
    OffsetSpan evicted() {
        return evicted;
    }

    AbortedRanges plus(Range range) {
        return new AbortedRanges(ranges.plus(range), evicted, lookup);
    }

    AbortedRanges minus(Collection<Range> removed) {
        return new AbortedRanges(ranges.minusAll(removed), evicted, lookup);
    }

    AbortedRanges withEvicted(OffsetSpan span) {
        return new AbortedRanges(ranges, span, lookup);
    }

    public AbortedRanges withLookup(Lookup source) {
        return new AbortedRanges(ranges, evicted, source);
    }

    /** Returns the ranges in memory that touch {@code span}. */
    AbortedRanges touching(OffsetSpan span) {
        return of(ranges.stream().filter(range -> range.touches(span)).toList());
    }
}
