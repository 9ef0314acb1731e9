// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;

/**
 * Identifies one transaction by the id of its transactional producer (the writer) and a number that
 * this producer counts from 0. A batch carries the two as its producer id and producer epoch.
 */
public record TransactionId(long writerId, int number) {

    /** Returns the transaction of a batch or marker. */
    public static TransactionId of(ByteBuffer entry, int at) {
        return new TransactionId(
                RecordBatchLayout.producerId(entry, at),
                RecordBatchLayout.producerEpoch(entry, at));
    }
}
