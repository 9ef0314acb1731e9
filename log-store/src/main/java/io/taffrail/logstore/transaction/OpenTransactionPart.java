// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;

/**
 * Describes the batches that one open transaction has in a log. No marker has committed or aborted
 * them yet.
 *
 * @param leaderEpoch epoch of the last batch
 * @param records number of offsets that the batches cover
 * @param endSequence one past the highest sequence
 * @param bytes stored size of the batches
 * @param appendTimeMs append time of the first batch
 */
public record OpenTransactionPart(
        long writerId,
        int number,
        long firstOffset,
        long lastOffset,
        int leaderEpoch,
        long records,
        long endSequence,
        long bytes,
        long appendTimeMs) {

    static OpenTransactionPart of(ByteBuffer entry, int at) {
        long records = RecordBatchLayout.lastOffsetDelta(entry, at) + 1L;
        return new OpenTransactionPart(
                RecordBatchLayout.producerId(entry, at),
                RecordBatchLayout.producerEpoch(entry, at),
                RecordBatchLayout.baseOffset(entry, at),
                RecordBatchLayout.lastOffset(entry, at),
                RecordBatchLayout.leaderEpoch(entry, at),
                records,
                RecordBatchLayout.baseSequence(entry, at) + records,
                RecordBatchLayout.entryBytes(entry, at),
                RecordBatchLayout.appendTimeMs(entry, at));
    }

    OpenTransactionPart plus(OpenTransactionPart later) {
        return new OpenTransactionPart(
                writerId,
                number,
                firstOffset,
                later.lastOffset,
                later.leaderEpoch,
                records + later.records,
                Math.max(endSequence, later.endSequence),
                bytes + later.bytes,
                appendTimeMs);
    }

    public TransactionId id() {
        return new TransactionId(writerId, number);
    }

    /** Returns whether the batches hold exactly the sequences below {@code count} (T3). */
    public boolean hasExactly(int count) {
        return records == count && endSequence == count;
    }
}
