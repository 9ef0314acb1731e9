// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.model.batch.MalformedRecordsException;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Lookup of a record's time by its offset. */
final class RecordTime {
    private RecordTime() {}

    /**
     * Returns the first record of an entry at {@code offset} or a later one.
     *
     * @throws IOException if the entry is damaged
     */
    static Optional<TimedOffset> from(
            ReadableLog log, ByteBuffer entry, long offset, TimestampType time) throws IOException {
        StoredBatch batch =
                StoredBatch.open(entry, 0, log.partition())
                        .orElseThrow(() -> new IOException("the batch is damaged"));
        boolean appendTime = time == TimestampType.APPEND;
        RecordCursor records = new RecordCursor(batch.records());
        try {
            while (records.next()) {
                long found = RecordBatchLayout.baseOffset(entry, 0) + records.offsetDelta();
                if (found >= offset) {
                    long timeMs =
                            appendTime
                                    ? RecordBatchLayout.appendTimeMs(entry, 0)
                                    : RecordBatchLayout.baseTimestampMs(entry, 0)
                                            + records.timestampDeltaMs();
                    return Optional.of(
                            new TimedOffset(
                                    found, timeMs, RecordBatchLayout.leaderEpoch(entry, 0)));
                }
            }
            return Optional.empty();
        } catch (MalformedRecordsException e) {
            throw new IOException("the batch is malformed", e);
        }
    }
}
