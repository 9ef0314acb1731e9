// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;

/** Transaction of a writer, which numbers them from 0. */
public record TransactionId(long writerId, int number) {

    /** Returns the transaction of a batch or marker. */
    public static TransactionId of(ByteBuffer entry, int at) {
        return new TransactionId(
                RecordBatchLayout.producerId(entry, at),
                RecordBatchLayout.producerEpoch(entry, at));
    }
}
