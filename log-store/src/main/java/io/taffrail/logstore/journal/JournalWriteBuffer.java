// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Collects the encoded records that the journal writes in one round, with the requests that wait
 * for them. The journal fills one instance while it writes the other, so a copy allocates nothing.
 * For one thread at a time.
 */
final class JournalWriteBuffer {
    /** Size of a piece of memory. Any record fits into an empty one. */
    private static final int PIECE_BYTES = 4 * JournalRecord.MAX_ENTRIES_BYTES;

    private final List<ByteBuffer> pieces = new ArrayList<>();

    /** Pieces of larger rounds, which the garbage collector frees if they stay unused. */
    private final Deque<SoftReference<ByteBuffer>> spares = new ArrayDeque<>();

    private int bytes;
    private List<Journal.Request> requests = new ArrayList<>();

    void add(Journal.Request request, JournalRecord.UnwrittenRecord record) {
        int recordBytes = record.bytes();
        if (pieces.isEmpty() || pieces.get(pieces.size() - 1).remaining() < recordBytes) {
            pieces.add(emptyPiece());
        }
        requests.add(request);
        record.writeTo(pieces.get(pieces.size() - 1));
        bytes += recordBytes;
    }

    private ByteBuffer emptyPiece() {
        ByteBuffer spare = spares.isEmpty() ? null : spares.pop().get();
        return spare == null
                ? ByteBuffer.allocate(PIECE_BYTES).order(ByteOrder.LITTLE_ENDIAN)
                : spare.clear();
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    int bytes() {
        return bytes;
    }

    /** Returns buffers that have the records below their positions. Valid until {@link #end}. */
    List<ByteBuffer> encoded() {
        return pieces;
    }

    /** Empties this round, and returns its requests. */
    List<Journal.Request> end() {
        while (pieces.size() > 1) {
            spares.push(new SoftReference<>(pieces.remove(pieces.size() - 1)));
        }
        pieces.forEach(ByteBuffer::clear);
        bytes = 0;
        List<Journal.Request> ended = requests;
        requests = new ArrayList<>();
        return ended;
    }
}
