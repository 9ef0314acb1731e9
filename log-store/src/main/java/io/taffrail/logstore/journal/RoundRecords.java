// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Records of one round, encoded one after the other, and their requests. The journal fills one
 * instance while it writes the other, so a copy allocates nothing. For one thread at a time.
 */
final class RoundRecords {
    /** Largest buffer that is kept for the next round. */
    private static final int MAX_KEPT_BYTES = 1 << 20;

    private ByteBuffer encoded = ByteBuffer.allocate(0);
    private List<Journal.Request> requests = new ArrayList<>();

    void add(Journal.Request request, JournalRecord.Draft record) {
        if (encoded.remaining() < record.bytes()) {
            int capacity = Integer.highestOneBit(bytes() + record.bytes()) * 2;
            ByteBuffer larger = ByteBuffer.allocate(capacity).order(ByteOrder.LITTLE_ENDIAN);
            encoded = larger.put(encoded.flip());
        }
        requests.add(request);
        record.writeTo(encoded);
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    int bytes() {
        return encoded.position();
    }

    /** Returns a view of all records, which is valid until {@link #end}. */
    ByteBuffer encoded() {
        return encoded.slice(0, bytes());
    }

    /** Empties this round, and returns its requests. */
    List<Journal.Request> end() {
        List<Journal.Request> ended = requests;
        requests = new ArrayList<>();
        encoded = encoded.capacity() <= MAX_KEPT_BYTES ? encoded.clear() : ByteBuffer.allocate(0);
        return ended;
    }
}
