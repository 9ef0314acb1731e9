// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.ObjLongConsumer;

/** Reader of the records that a replica has in its log. */
public final class StoredRecords {
    private static final int READ_BYTES = 1 << 20;

    private StoredRecords() {}

    /** Visits each record with its offset, up to the first entry that cannot be read. */
    public static void forEach(PartitionLog log, ObjLongConsumer<RecordCursor> action) {
        try {
            long offset = log.logStartOffset();
            long end = log.logEndOffset(); // not the high watermark, which followers receive late
            while (offset < end) {
                LogReadResult read = log.read(offset, end, READ_BYTES);
                if (!(read instanceof LogSlice slice) || slice.nextOffset() <= offset) {
                    return; // the caller reports what is missing
                }
                try (slice) {
                    forEach(slice.copy(), action);
                    offset = slice.nextOffset();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void forEach(ByteBuffer entries, ObjLongConsumer<RecordCursor> action) {
        try {
            visit(entries, action);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void visit(ByteBuffer entries, ObjLongConsumer<RecordCursor> action)
            throws IOException {
        for (int at = 0; at < entries.limit(); at += RecordBatchLayout.entryBytes(entries, at)) {
            ByteBuffer stored =
                    entries.slice(
                            at + RecordBatchLayout.RECORDS_POSITION,
                            RecordBatchLayout.recordsBytes(entries, at));
            RecordCursor records =
                    new RecordCursor(
                            Compression.byId(RecordBatchLayout.compressionId(entries, at))
                                    .orElseThrow()
                                    .decompress(stored, READ_BYTES));
            while (records.next()) {
                action.accept(
                        records, RecordBatchLayout.baseOffset(entries, at) + records.offsetDelta());
            }
        }
    }
}
