// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import java.nio.ByteBuffer;

/**
 * Builds and recognizes the control batches that end a transaction in a partition (T7). A marker
 * covers one offset and has no records, so readers that know nothing of transactions see an empty
 * batch. It has the writer in {@code producer_id}, the number of the transaction in {@code
 * producer_epoch}, and a count in {@code base_sequence}. It commits the records with lower
 * sequences, and aborts the others.
 */
public final class TransactionMarkers {
    static final int FLAGS = RecordBatchLayout.FLAG_TRANSACTIONAL | RecordBatchLayout.FLAG_CONTROL;

    /**
     * Number in all batches of a staged writer, which no other writer reaches. So its share is all
     * batches since its last marker (K1).
     */
    public static final int STAGED = Integer.MAX_VALUE;

    /** Count that commits a whole share, also if its sequences have wrapped around. */
    public static final int ALL = Integer.MAX_VALUE;

    private TransactionMarkers() {}

    /** Returns a marker. Its timestamps are 0, so that it does not affect searches by time. */
    public static ProducedBatch of(long writerId, int number, int count) {
        return ProducedBatch.builder().flags(FLAGS).producer(writerId, number, count).build();
    }

    public static boolean isStaged(long producerId, int number) {
        return number == STAGED && WriterIds.isWriter(producerId);
    }

    public static boolean isMarker(ByteBuffer entry, int at) {
        return RecordBatchLayout.flags(entry, at) == FLAGS;
    }

    /** Returns whether an entry is a batch or the marker of a transaction. */
    public static boolean isOfTransaction(ByteBuffer entry, int at) {
        return (RecordBatchLayout.flags(entry, at) & RecordBatchLayout.FLAG_TRANSACTIONAL) != 0;
    }

    /** Returns the flags that the batches of a producer must have. */
    static int flagsOfBatches(long producerId) {
        return WriterIds.isWriter(producerId) ? RecordBatchLayout.FLAG_TRANSACTIONAL : 0;
    }
}
