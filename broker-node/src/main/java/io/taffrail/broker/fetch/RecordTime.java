// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.logstore.transaction.Visibility;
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
     * Returns the first visible record at {@code offset} or a later one. Reads the disk.
     *
     * @throws IOException if the log cannot be read, or is damaged
     */
    static Optional<TimedOffset> from(PartitionLeader leader, Visibility visible, long offset)
            throws IOException {
        long from = Math.max(offset, leader.logStartOffset());
        while (from < visible.endOffset()) {
            LogReadResult result = leader.read(from, visible.endOffset(), 1); // one batch
            if (!(result instanceof LogSlice slice)) {
                throw new IOException("the log is damaged or was truncated there");
            }
            try (slice) {
                if (slice.bytes() == 0) {
                    return Optional.empty(); // the rest was compacted away
                }
                ByteBuffer entry = slice.copy();
                Optional<TimedOffset> found =
                        visible.aborted().contains(entry, 0)
                                ? Optional.empty()
                                : from(leader, entry, from);
                if (found.isPresent()) {
                    return found;
                }
                from = slice.nextOffset();
            }
        }
        return Optional.empty();
    }

    private static Optional<TimedOffset> from(PartitionLeader leader, ByteBuffer entry, long offset)
            throws IOException {
        StoredBatch batch =
                StoredBatch.open(entry, 0, leader.partition())
                        .orElseThrow(() -> new IOException("the batch is damaged"));
        boolean appendTime = leader.config().timestampType() == TimestampType.APPEND;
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
