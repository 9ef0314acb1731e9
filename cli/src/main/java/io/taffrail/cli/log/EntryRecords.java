// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Decompresses a stored record batch, and returns a cursor over its records. */
final class EntryRecords {
    /**
     * Largest array size. No other limit is needed, because the validator accepts only much smaller
     * batches.
     */
    private static final int MAX_DECOMPRESSED_BYTES = Integer.MAX_VALUE - 64;

    private EntryRecords() {}

    static RecordCursor of(LogStep.Entry entry) throws IOException {
        ByteBuffer records =
                entry.buffer()
                        .slice(
                                entry.at() + RecordBatchLayout.RECORDS_POSITION,
                                RecordBatchLayout.recordsBytes(entry.buffer(), entry.at()));
        return new RecordCursor(compression(entry).decompress(records, MAX_DECOMPRESSED_BYTES));
    }

    static Compression compression(LogStep.Entry entry) {
        int id = RecordBatchLayout.compressionId(entry.buffer(), entry.at());
        return Compression.byId(id).orElseThrow(); // a valid entry has a known codec
    }
}
