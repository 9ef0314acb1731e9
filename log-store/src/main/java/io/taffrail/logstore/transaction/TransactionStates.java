// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.logstore.transaction.AbortedRanges.Range;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Open and aborted transactions of one log. Thread-safe. Its lock is never held during I/O, and is
 * not taken for reads while no transaction is unfinished.
 */
public final class TransactionStates {
    /**
     * Maximum number of open transactions in a log. Its leader asks the coordinators about each.
     */
    public static final int MAX_OPEN = 10_000;

    /** Number of markers above the high watermark from which the oldest two are merged. */
    static final int MAX_ENDINGS = 1_024;

    /** Number of aborted ranges that leave the memory together: 16 KiB in a file. */
    public static final int BLOCK_RANGES = 512;

    private final Map<TransactionId, OpenTransactionPart> open =
            new LinkedHashMap<>(); // by first offset
    private final Deque<Ending> endings = new ArrayDeque<>(0); // both offsets rise
    private volatile AbortedRanges aborted = AbortedRanges.NONE;
    private List<Range> byMarker = new ArrayList<>(); // the same ranges
    private volatile boolean unfinished;
    private volatile Visibility lastVisible = Visibility.allBelow(0); // asked for many times

    /**
     * Marker that may not be committed yet. Readers must wait at {@code firstOffset} until it is,
     * because a former leader can write one that is wrong (T10).
     */
    record Ending(long firstOffset, long markerOffset) {}

    /** Copy of the whole state. */
    record Content(List<OpenTransactionPart> open, List<Ending> endings, AbortedRanges aborted) {}

    /** Updates the state with a batch or marker of a transaction that is now in the log. */
    public synchronized void stored(ByteBuffer entry, int at) {
        TransactionId id = TransactionId.of(entry, at);
        if (!TransactionMarkers.isMarker(entry, at)) {
            open.merge(id, OpenTransactionPart.of(entry, at), OpenTransactionPart::plus);
            unfinished = true;
            return;
        }
        OpenTransactionPart ended = open.remove(id);
        if (ended == null) {
            return; // a repeated marker
        }
        long markerOffset = RecordBatchLayout.baseOffset(entry, at);
        int count = RecordBatchLayout.baseSequence(entry, at);
        if (count < ended.endSequence() && count != TransactionMarkers.ALL) {
            Range range =
                    new Range(id.writerId(), id.number(), ended.firstOffset(), markerOffset, count);
            byMarker.add(range);
            aborted = aborted.plus(range);
        }
        add(new Ending(ended.firstOffset(), markerOffset));
    }

    private void add(Ending ending) {
        while (!endings.isEmpty() && endings.getLast().firstOffset >= ending.firstOffset) {
            endings.removeLast(); // the new one holds readers back further, and for longer
        }
        endings.addLast(ending);
        if (endings.size() > MAX_ENDINGS) {
            long firstOffset = endings.removeFirst().firstOffset;
            endings.addFirst(new Ending(firstOffset, endings.removeFirst().markerOffset));
        }
    }

    /** Called when all entries below {@code highWatermark} are committed. */
    public void committed(long highWatermark) {
        if (unfinished) {
            synchronized (this) {
                while (!endings.isEmpty() && endings.getFirst().markerOffset < highWatermark) {
                    endings.removeFirst();
                }
                unfinished = !open.isEmpty() || !endings.isEmpty();
            }
        }
    }

    /** Returns what a reader of committed records may see. It ends at the stable offset (T10). */
    @SuppressWarnings("ReferenceEquality") // equal ranges only cost a new object
    public Visibility visibility(long highWatermark) {
        long stableOffset =
                unfinished
                        ? Math.min(highWatermark, firstUnfinished(highWatermark))
                        : highWatermark;
        AbortedRanges ranges = aborted; // read last, so that it covers that offset
        Visibility visible = lastVisible;
        if (visible.endOffset() != stableOffset || visible.aborted() != ranges) {
            visible = new Visibility(stableOffset, ranges);
            lastVisible = visible;
        }
        return visible;
    }

    private synchronized long firstUnfinished(long highWatermark) {
        long first = decidedEndOffset(Long.MAX_VALUE);
        for (Ending ending : endings) {
            if (ending.markerOffset >= highWatermark) {
                return Math.min(first, ending.firstOffset);
            }
        }
        return first;
    }

    /** Forgets an open transaction without an outcome. */
    public synchronized void forget(TransactionId id) {
        open.remove(id);
    }

    public synchronized Optional<OpenTransactionPart> find(TransactionId id) {
        return Optional.ofNullable(open.get(id));
    }

    /** Returns the open transactions, the oldest first. */
    public synchronized List<OpenTransactionPart> open() {
        return List.copyOf(open.values());
    }

    public synchronized int openCount() {
        return open.size();
    }

    /** Returns the offset below which every batch has its marker, committed or not. */
    public synchronized long decidedEndOffset(long logEndOffset) {
        return open.isEmpty() ? logEndOffset : open.values().iterator().next().firstOffset();
    }

    // Aborted ranges

    /** Returns the aborted ranges in memory. */
    public AbortedRanges aborted() {
        return aborted;
    }

    /** Returns the transactions in memory that were aborted as a whole, oldest first. */
    public synchronized List<TransactionId> abortedIds() {
        return byMarker.stream()
                .filter(range -> range.firstSequence() == 0)
                .map(range -> new TransactionId(range.writerId(), range.number()))
                .toList();
    }

    /** Returns whether there are aborted ranges, in memory or evicted. */
    public boolean hasAborts() {
        return !aborted.isEmpty();
    }

    /** Returns the offsets whose aborted ranges may have left the memory. */
    public OffsetSpan evicted() {
        return aborted.evicted();
    }

    /**
     * Forgets aborted transactions that end below {@code offset}, where no aborted record is left.
     */
    public synchronized void forgetAbortedBelow(long offset) {
        remove(abortedBelow(offset), evicted());
    }

    /**
     * Removes the ranges that end below {@code offset} from memory. Readers then ask the disk
     * (T14).
     */
    public synchronized void evictBelow(long offset) {
        List<Range> below = abortedBelow(offset);
        long from = Math.min(evicted().fromOffset(), firstOffsetOf(below));
        if (from < offset && evicted().endOffset() < offset) {
            remove(below, new OffsetSpan(from, offset));
        }
    }

    /** Evicts all but the newest half of {@code max} ranges, if there are more than {@code max}. */
    public synchronized void evictIfMoreThan(int max) {
        if (byMarker.size() > max) {
            evictBelow(byMarker.get(byMarker.size() - max / 2 - 1).markerOffset() + 1);
        }
    }

    /**
     * Returns the next block to store and evict: the oldest ranges if there are more than {@code
     * allowance}, or else those of closed segments. Ranges behind an open transaction must wait.
     */
    public synchronized Optional<AbortBlock> nextBlock(int allowance, long activeBaseOffset) {
        long decidedEnd = decidedEndOffset(Long.MAX_VALUE);
        if (byMarker.size() > allowance) {
            Range last = byMarker.get(Math.min(BLOCK_RANGES, byMarker.size() - allowance / 2) - 1);
            if (last.markerOffset() < decidedEnd) {
                return Optional.of(blockBelow(last.markerOffset() + 1));
            }
        }
        boolean closedSegmentsAreDue =
                activeBaseOffset <= decidedEnd
                        && evicted().endOffset() < activeBaseOffset
                        && !(evicted().isEmpty() && abortedBelow(activeBaseOffset).isEmpty());
        return closedSegmentsAreDue ? Optional.of(blockBelow(activeBaseOffset)) : Optional.empty();
    }

    private AbortBlock blockBelow(long endOffset) {
        long from = evicted().isEmpty() ? firstOffsetOf(byMarker) : evicted().endOffset();
        OffsetSpan span = new OffsetSpan(from, endOffset);
        return new AbortBlock(span, aborted.touching(span));
    }

    private static long firstOffsetOf(List<Range> ranges) {
        long first = Long.MAX_VALUE;
        for (Range range : ranges) {
            first = Math.min(first, range.firstOffset());
        }
        return first;
    }

    private List<Range> abortedBelow(long offset) {
        int count = 0;
        while (count < byMarker.size() && byMarker.get(count).markerOffset() < offset) {
            count++;
        }
        return byMarker.subList(0, count);
    }

    private void remove(List<Range> oldest, OffsetSpan evicted) {
        aborted = aborted.minus(oldest).withEvicted(evicted); // readers must see both or neither
        if (!oldest.isEmpty()) {
            byMarker = new ArrayList<>(byMarker.subList(oldest.size(), byMarker.size()));
        }
    }

    synchronized void restoreEvicted(OffsetSpan span) {
        aborted = aborted.withEvicted(span);
    }

    synchronized Content content() {
        return new Content(open(), List.copyOf(endings), aborted);
    }

    /** Replaces the whole state. */
    synchronized void restore(Content content) {
        open.clear();
        content.open.forEach(share -> open.put(share.id(), share));
        endings.clear();
        endings.addAll(content.endings);
        aborted = content.aborted;
        byMarker = new ArrayList<>(aborted.ranges());
        byMarker.sort(Comparator.comparingLong(Range::markerOffset));
        unfinished = !open.isEmpty() || !endings.isEmpty();
    }
}
