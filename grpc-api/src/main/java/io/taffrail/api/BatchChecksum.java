// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.v1.RecordBatch;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;

/**
 * Verifies the CRC-32C checksum of a record batch that a reader has received as a protobuf message.
 * Thread-safe.
 */
public final class BatchChecksum {
    private BatchChecksum() {}

    /**
     * Returns whether {@code crc32c} differs from the checksum of the batch in its stored layout. A
     * batch that the broker has verified and encoded again has none.
     *
     * @throws RefusedException if the batch has fields of a later version
     */
    public static boolean isWrong(RecordBatch batch) throws RefusedException {
        if (!batch.hasCrc32C()) {
            return false;
        }
        ByteBuffer header = ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES);
        RecordBatchTranslator.toModel(batch).writeHeader(header);
        return RecordBatchLayout.crc32c(header, 0) != batch.getCrc32C();
    }
}
