// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import io.taffrail.model.TopicId;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Defines the byte layout of an entry, which is a record batch as it is stored, and reads and
 * writes its header fields in place. The package comment shows the layout.
 *
 * <p>The methods read only the requested bytes and do not check them; use {@code EntryCheck} for
 * that. They accept every {@code ByteBuffer}, regardless of its byte order and position, and take
 * the index of the entry's first byte. Several threads may read from the same buffer.
 */
public final class RecordBatchLayout {
    public static final int ENTRY_TAG_POSITION = 0;
    public static final int LENGTH_POSITION = ENTRY_TAG_POSITION + 1;

    /** Size of a length, which is a padded varint. It limits the size of an entry. */
    public static final int LENGTH_BYTES = 4;

    public static final int MESSAGE_POSITION = LENGTH_POSITION + LENGTH_BYTES;
    // The position of a field is that of its value, which is one byte after its tag.
    public static final int BASE_OFFSET_POSITION = MESSAGE_POSITION + 1;
    public static final int LEADER_EPOCH_POSITION = BASE_OFFSET_POSITION + Long.BYTES + 1;
    public static final int APPEND_TIME_POSITION = LEADER_EPOCH_POSITION + Integer.BYTES + 1;
    public static final int CRC_POSITION = APPEND_TIME_POSITION + Long.BYTES + 1;
    public static final int PLACEMENT_CRC_POSITION = CRC_POSITION + Integer.BYTES + 1;

    /** Position of the first byte that {@code crc32c} covers. */
    public static final int BODY_POSITION = PLACEMENT_CRC_POSITION + Integer.BYTES;

    public static final int COMPRESSION_POSITION = BODY_POSITION + 1;
    public static final int FLAGS_POSITION = COMPRESSION_POSITION + 1 + 1;
    public static final int LAST_OFFSET_DELTA_POSITION = FLAGS_POSITION + 1 + 1;
    public static final int RECORD_COUNT_POSITION = LAST_OFFSET_DELTA_POSITION + Integer.BYTES + 1;
    public static final int BASE_TIMESTAMP_POSITION = RECORD_COUNT_POSITION + Integer.BYTES + 1;
    public static final int MAX_TIMESTAMP_POSITION = BASE_TIMESTAMP_POSITION + Long.BYTES + 1;
    public static final int PRODUCER_ID_POSITION = MAX_TIMESTAMP_POSITION + Long.BYTES + 1;
    public static final int PRODUCER_EPOCH_POSITION = PRODUCER_ID_POSITION + Long.BYTES + 1;
    public static final int BASE_SEQUENCE_POSITION = PRODUCER_EPOCH_POSITION + Integer.BYTES + 1;
    public static final int RECORDS_LENGTH_POSITION = BASE_SEQUENCE_POSITION + Integer.BYTES + 1;
    public static final int RECORDS_POSITION = RECORDS_LENGTH_POSITION + LENGTH_BYTES;

    /** Size of an entry without its records. */
    public static final int HEADER_BYTES = RECORDS_POSITION;

    /**
     * Maximum size of an entry. It is below 256 MiB, so that both lengths fit into their 28 bits.
     */
    public static final int MAX_ENTRY_BYTES = (1 << 28) - 1;

    /** Set by the leader while the topic's type of timestamps differs from its first one. */
    public static final int FLAG_OTHER_TIME = 1;

    public static final int FLAG_TRANSACTIONAL = 1 << 1;
    public static final int FLAG_CONTROL = 1 << 2;
    public static final int FLAG_EXTENDED_HEADER = 1 << 6;

    public static final byte ENTRY_TAG = 0x7A;

    private static final VarHandle INT =
            MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG =
            MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private RecordBatchLayout() {}

    /** Returns whether the length is a varint padded to 4 bytes, which is the only valid form. */
    public static boolean lengthIsCanonical(ByteBuffer b, int at) {
        return isPadded(getInt(b, at + LENGTH_POSITION));
    }

    /**
     * Returns the size of the whole entry, including tag and length. It is never negative, but may
     * be larger than the available bytes. Call it only if {@link #lengthIsCanonical}.
     */
    public static int entryBytes(ByteBuffer b, int at) {
        return MESSAGE_POSITION + unpad(getInt(b, at + LENGTH_POSITION));
    }

    public static long baseOffset(ByteBuffer b, int at) {
        return getLong(b, at + BASE_OFFSET_POSITION);
    }

    public static int leaderEpoch(ByteBuffer b, int at) {
        return getInt(b, at + LEADER_EPOCH_POSITION);
    }

    public static long appendTimeMs(ByteBuffer b, int at) {
        return getLong(b, at + APPEND_TIME_POSITION);
    }

    public static int crc32c(ByteBuffer b, int at) {
        return getInt(b, at + CRC_POSITION);
    }

    public static int placementCrc32c(ByteBuffer b, int at) {
        return getInt(b, at + PLACEMENT_CRC_POSITION);
    }

    public static int compressionId(ByteBuffer b, int at) {
        return b.get(at + COMPRESSION_POSITION);
    }

    public static int flags(ByteBuffer b, int at) {
        return b.get(at + FLAGS_POSITION);
    }

    public static int lastOffsetDelta(ByteBuffer b, int at) {
        return getInt(b, at + LAST_OFFSET_DELTA_POSITION);
    }

    public static int recordCount(ByteBuffer b, int at) {
        return getInt(b, at + RECORD_COUNT_POSITION);
    }

    public static long baseTimestampMs(ByteBuffer b, int at) {
        return getLong(b, at + BASE_TIMESTAMP_POSITION);
    }

    public static long maxTimestampMs(ByteBuffer b, int at) {
        return getLong(b, at + MAX_TIMESTAMP_POSITION);
    }

    public static long producerId(ByteBuffer b, int at) {
        return getLong(b, at + PRODUCER_ID_POSITION);
    }

    public static int producerEpoch(ByteBuffer b, int at) {
        return getInt(b, at + PRODUCER_EPOCH_POSITION);
    }

    public static int baseSequence(ByteBuffer b, int at) {
        return getInt(b, at + BASE_SEQUENCE_POSITION);
    }

    /** Returns the size of the stored records, which may be compressed. */
    public static int recordsBytes(ByteBuffer b, int at) {
        return unpad(getInt(b, at + RECORDS_LENGTH_POSITION));
    }

    /** Sets the size of the records, and the length of the entry that follows from it. */
    public static void putRecordsBytes(ByteBuffer b, int at, int bytes) {
        putLength(b, at + LENGTH_POSITION, HEADER_BYTES + bytes - MESSAGE_POSITION);
        putLength(b, at + RECORDS_LENGTH_POSITION, bytes);
    }

    public static long lastOffset(ByteBuffer b, int at) {
        return baseOffset(b, at) + lastOffsetDelta(b, at);
    }

    /**
     * Returns the offset after the last one, which is the lowest possible base offset of the next
     * entry.
     */
    public static long endOffset(ByteBuffer b, int at) {
        return lastOffset(b, at) + 1;
    }

    /**
     * Returns the sequence of the last record in the produced batch. Compaction does not change it,
     * even if it removes that record.
     */
    public static int lastSequence(ByteBuffer b, int at) {
        return sequenceAfter(baseSequence(b, at), lastOffsetDelta(b, at));
    }

    /**
     * Returns the sequence {@code delta} after {@code sequence}. 2^31-1 is followed by 0 (KIP-98).
     * Both arguments must not be negative.
     */
    public static int sequenceAfter(int sequence, int delta) {
        return (sequence + delta) & Integer.MAX_VALUE; // the sum fits into 32 bits
    }

    /**
     * Writes the fields that a leader sets, and the checksum that covers them. The rest of the
     * header, including {@code crc32c}, must be complete.
     */
    public static void stamp(
            ByteBuffer b,
            int at,
            long baseOffset,
            int leaderEpoch,
            long appendTimeMs,
            TopicId topicId,
            int partition) {
        putLong(b, at + BASE_OFFSET_POSITION, baseOffset);
        putInt(b, at + LEADER_EPOCH_POSITION, leaderEpoch);
        putLong(b, at + APPEND_TIME_POSITION, appendTimeMs);
        putInt(b, at + PLACEMENT_CRC_POSITION, computePlacementCrc(b, at, topicId, partition));
    }

    /** Returns the correct value of {@code crc32c} for a complete entry. */
    public static int computeBodyCrc(ByteBuffer wholeEntry, int at) {
        CRC32C crc = new CRC32C();
        update(crc, wholeEntry, at + BODY_POSITION, at + entryBytes(wholeEntry, at));
        return (int) crc.getValue();
    }

    /**
     * Returns the correct value of {@code crc32c} for an entry whose records are in another buffer.
     *
     * @param header buffer with the entry's header at {@code at}
     * @param records records between position and limit, which stay unchanged
     */
    public static int computeBodyCrc(ByteBuffer header, int at, ByteBuffer records) {
        CRC32C crc = new CRC32C();
        update(crc, header, at + BODY_POSITION, at + RECORDS_POSITION);
        update(crc, records, records.position(), records.limit());
        return (int) crc.getValue();
    }

    /** Returns the correct value of {@code placement_crc32c} in this partition. */
    public static int computePlacementCrc(ByteBuffer b, int at, TopicId topicId, int partition) {
        // The JDK's checksum needs these 53 bytes in one array, and setting that up costs more than
        // this.
        int crc = ShortCrc32c.START;
        crc = ShortCrc32c.update(crc, Long.reverseBytes(topicId.mostSignificantBits()));
        crc = ShortCrc32c.update(crc, Long.reverseBytes(topicId.leastSignificantBits()));
        crc = ShortCrc32c.update(crc, partition);
        crc = ShortCrc32c.update(crc, getLong(b, at));
        crc = ShortCrc32c.update(crc, getLong(b, at + 8));
        crc = ShortCrc32c.update(crc, getLong(b, at + 16));
        crc = ShortCrc32c.update(crc, getLong(b, at + 24));
        crc = ShortCrc32c.update(crc, b.get(at + 32));
        return ShortCrc32c.finish(crc);
    }

    static boolean recordsLengthIsCanonical(ByteBuffer b, int at) {
        return isPadded(getInt(b, at + RECORDS_LENGTH_POSITION));
    }

    static int getInt(ByteBuffer b, int at) {
        return (int) INT.get(b, at);
    }

    static long getLong(ByteBuffer b, int at) {
        return (long) LONG.get(b, at);
    }

    static void putInt(ByteBuffer b, int at, int value) {
        INT.set(b, at, value);
    }

    static void putLong(ByteBuffer b, int at, long value) {
        LONG.set(b, at, value);
    }

    /**
     * Writes a length as a varint of 4 bytes. The first three bytes have their continuation bit
     * set.
     */
    static void putLength(ByteBuffer b, int at, int length) {
        int padded =
                (length & 0x7F)
                        | (length >>> 7 & 0x7F) << 8
                        | (length >>> 14 & 0x7F) << 16
                        | (length >>> 21) << 24;
        putInt(b, at, padded | 0x00808080);
    }

    private static boolean isPadded(int raw) {
        return (raw & 0x80808080) == 0x00808080;
    }

    private static int unpad(int raw) {
        return (raw & 0x7F)
                | (raw >>> 8 & 0x7F) << 7
                | (raw >>> 16 & 0x7F) << 14
                | (raw >>> 24 & 0x7F) << 21;
    }

    private static void update(CRC32C crc, ByteBuffer b, int from, int end) {
        if (b.hasArray()) {
            crc.update(b.array(), b.arrayOffset() + from, end - from);
        } else {
            crc.update(b.slice(from, end - from)); // a view, because other threads may read b
        }
    }
}
