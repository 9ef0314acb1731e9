// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.Markers;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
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
    /** Number of markers above the high watermark from which the oldest two are merged. */
    static final int MAX_ENDINGS = 1_024;

    private final Map<TransactionId, UndecidedShare> open =
            new LinkedHashMap<>(); // by first offset
    private final Deque<Ending> endings = new ArrayDeque<>(0); // both offsets rise
    private volatile AbortedRanges aborted = AbortedRanges.NONE;
    private volatile boolean unfinished;

    /**
     * Marker that may not be committed yet. Readers must wait at {@code firstOffset} until it is,
     * because a former leader can write one that is wrong (T10).
     */
    record Ending(long firstOffset, long markerOffset) {}

    /** Copy of the whole state. */
    record Content(List<UndecidedShare> open, List<Ending> endings, AbortedRanges aborted) {}

    /** Updates the state with a batch or marker of a transaction that is now in the log. */
    public synchronized void stored(ByteBuffer entry, int at) {
        TransactionId id = TransactionId.of(entry, at);
        if (!Markers.isMarker(entry, at)) {
            open.merge(id, UndecidedShare.of(entry, at), UndecidedShare::plus);
            unfinished = true;
            return;
        }
        UndecidedShare ended = open.remove(id);
        if (ended == null) {
            return; // a repeated marker
        }
        long markerOffset = RecordBatchLayout.baseOffset(entry, at);
        int count = RecordBatchLayout.baseSequence(entry, at);
        if (count < ended.endSequence()) {
            aborted =
                    aborted.plus(
                            new AbortedRanges.Range(
                                    id.writerId(),
                                    id.number(),
                                    ended.firstOffset(),
                                    markerOffset,
                                    count));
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
    public Visibility visibility(long highWatermark) {
        long stableOffset =
                unfinished
                        ? Math.min(highWatermark, firstUnfinished(highWatermark))
                        : highWatermark;
        return new Visibility(stableOffset, aborted); // read last, so that it covers that offset
    }

    private synchronized long firstUnfinished(long highWatermark) {
        long first =
                open.isEmpty() ? Long.MAX_VALUE : open.values().iterator().next().firstOffset();
        for (Ending ending : endings) {
            if (ending.markerOffset >= highWatermark) {
                return Math.min(first, ending.firstOffset);
            }
        }
        return first;
    }

    public synchronized Optional<UndecidedShare> find(TransactionId id) {
        return Optional.ofNullable(open.get(id));
    }

    /** Returns the open transactions, the oldest first. */
    public synchronized List<UndecidedShare> open() {
        return List.copyOf(open.values());
    }

    public synchronized int openCount() {
        return open.size();
    }

    /** Returns the number of open and aborted transactions. */
    public synchronized int size() {
        return open.size() + aborted.size();
    }

    /**
     * Forgets aborted transactions that end below {@code offset}, where no aborted record is left.
     */
    public synchronized void forgetAbortedBelow(long offset) {
        aborted = aborted.from(offset);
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
        unfinished = !open.isEmpty() || !endings.isEmpty();
    }
}
