// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.logstore.TimedOffset;
import io.taffrail.model.batch.MalformedRecordsException;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Finds the timestamp of the record at a given offset, inside the stored batch that holds it. */
final class RecordTimeLookup {
    private RecordTimeLookup() {}

    /**
     * Returns the first record of an entry at {@code offset} or a later one.
     *
     * @param appendTime whether to give it the time of its append, whatever the topic shows
     * @throws IOException if the entry is damaged
     */
    static Optional<TimedOffset> from(
            ReadableLog log, ByteBuffer entry, long offset, boolean appendTime) throws IOException {
        StoredBatch batch =
                StoredBatch.open(entry, 0, log.partition())
                        .orElseThrow(() -> new IOException("the batch is damaged"));
        RecordCursor records = new RecordCursor(batch.records());
        try {
            while (records.next()) {
                long found = RecordBatchLayout.baseOffset(entry, 0) + records.offsetDelta();
                if (found >= offset) {
                    long timeMs =
                            appendTime
                                    ? RecordBatchLayout.appendTimeMs(entry, 0)
                                    : log.config().timestampType().timestampMs(entry, 0, records);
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
