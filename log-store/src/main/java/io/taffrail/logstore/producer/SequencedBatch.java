// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;

/**
 * Batch of an idempotent producer that was appended to the log, without its records.
 *
 * @param firstSequence sequence of the first record
 * @param offsetDelta last offset minus base offset; the sequences of the first and the last record
 *     have the same distance
 * @param crc32c checksum of the batch as it was produced, or 0 if that is unknown
 * @param baseTimestampMs base timestamp that the checksum covers
 */
public record SequencedBatch(
        int firstSequence,
        int offsetDelta,
        long baseOffset,
        long appendTimeMs,
        int crc32c,
        long baseTimestampMs) {
    /** Reads the header of an entry. A compacted entry no longer has its original checksum. */
    public static SequencedBatch of(ByteBuffer entry, int at) {
        int offsetDelta = RecordBatchLayout.lastOffsetDelta(entry, at);
        boolean whole = RecordBatchLayout.recordCount(entry, at) - 1 == offsetDelta;
        return new SequencedBatch(
                RecordBatchLayout.baseSequence(entry, at),
                offsetDelta,
                RecordBatchLayout.baseOffset(entry, at),
                RecordBatchLayout.appendTimeMs(entry, at),
                whole ? RecordBatchLayout.crc32c(entry, at) : 0,
                RecordBatchLayout.baseTimestampMs(entry, at));
    }

    public int lastSequence() {
        return RecordBatchLayout.sequenceAfter(firstSequence, offsetDelta);
    }

    public long lastOffset() {
        return baseOffset + offsetDelta;
    }

    public boolean hasChecksum() {
        return crc32c != 0;
    }

    public boolean holds(int sequence) {
        return deltaOf(sequence) <= offsetDelta;
    }

    /** Returns the distance from the first sequence to a later one. Sequences wrap around. */
    public int deltaOf(int sequence) {
        return (sequence - firstSequence) & Integer.MAX_VALUE;
    }
}
