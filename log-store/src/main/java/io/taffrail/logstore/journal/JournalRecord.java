// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.model.TopicId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/**
 * Copy of whole entries, and their place in a segment. All bytes of the log before them are forced,
 * or are in earlier records.
 *
 * <pre>
 * at  bytes
 *  0   4   size of the entries
 *  4  16   topic id
 * 20   4   partition
 * 24   8   journal key of the log
 * 32   8   base offset of the segment
 * 40   8   position in the segment
 * 48   8   end offset of the last entry
 * 56   …   entries
 * </pre>
 *
 * @param entries not changed by any reader of this record, including their position
 */
public record JournalRecord(
        Log log, long segmentBaseOffset, long position, long endOffset, ByteBuffer entries) {
    /**
     * Maximum size of the entries. A log with more to make durable forces its segment, so that bulk
     * data is written only once.
     */
    public static final int MAX_ENTRIES_BYTES = 64 << 10;

    static final int HEADER_BYTES = 56;

    /**
     * Log that a record belongs to.
     *
     * @param key the record counts only while the log's checkpoint has this key
     */
    public record Log(TopicId topicId, int partition, long key) {}

    /**
     * Record that is about to be added.
     *
     * @param entries pieces of the entries, which the journal copies without changing them
     */
    public record UnwrittenRecord(
            Log log,
            long segmentBaseOffset,
            long position,
            long endOffset,
            List<ByteBuffer> entries) {
        int bytes() {
            int bytes = HEADER_BYTES;
            for (ByteBuffer piece : entries) {
                bytes += piece.remaining();
            }
            return bytes;
        }

        /** Appends the record to a little-endian buffer. */
        void writeTo(ByteBuffer target) {
            log.topicId().writeTo(target.putInt(bytes() - HEADER_BYTES));
            target.putInt(log.partition())
                    .putLong(log.key())
                    .putLong(segmentBaseOffset)
                    .putLong(position)
                    .putLong(endOffset);
            for (ByteBuffer piece : entries) {
                target.put(target.position(), piece, piece.position(), piece.remaining());
                target.position(target.position() + piece.remaining());
            }
        }
    }

    int bytes() {
        return HEADER_BYTES + entries.remaining();
    }

    /** Returns the size of the entries that follow a header. */
    static int entriesBytes(ByteBuffer header) {
        return header.duplicate().order(ByteOrder.LITTLE_ENDIAN).getInt(0);
    }

    static JournalRecord parse(ByteBuffer header, ByteBuffer entries) {
        ByteBuffer in = header.duplicate().order(ByteOrder.LITTLE_ENDIAN).position(Integer.BYTES);
        Log log = new Log(TopicId.read(in), in.getInt(), in.getLong());
        return new JournalRecord(log, in.getLong(), in.getLong(), in.getLong(), entries);
    }
}
