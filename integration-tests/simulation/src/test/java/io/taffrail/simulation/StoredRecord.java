// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Offset in a data object: a record, or a marker.
 *
 * @param value value of the record; empty for a marker
 * @param batch producer and sequence of its entry
 * @param entryBytes size of its entry if it is the last offset there, else 0
 */
public record StoredRecord(
        long offset,
        int leaderEpoch,
        long timestampMs,
        long appendTimeMs,
        Optional<String> value,
        boolean aborted,
        Batch batch,
        int entryBytes) {
    public record Batch(long producerId, int producerEpoch, int baseSequence) {}

    /** Returns whether a reader of committed records gets it. */
    public boolean isVisible() {
        return value.isPresent() && !aborted;
    }

    /** Downloads a data object, and returns all its offsets. */
    public static List<StoredRecord> allOf(PartitionObjects objects, TierNode object)
            throws StoreException {
        List<StoredRecord> records = new ArrayList<>();
        for (TierChunk chunk : objects.footer(object).getChunksList()) {
            ByteBuffer entries = objects.section(object, chunk.getSection());
            BitSet aborted = BitSet.valueOf(chunk.getAborted().toByteArray());
            for (int at = 0, index = 0;
                    at < entries.limit();
                    at += RecordBatchLayout.entryBytes(entries, at), index++) {
                addEntry(
                        entries.slice(at, RecordBatchLayout.entryBytes(entries, at)),
                        aborted.get(index),
                        records);
            }
        }
        return records;
    }

    private static void addEntry(ByteBuffer entry, boolean aborted, List<StoredRecord> records) {
        RecordCursor cursor =
                new RecordCursor(
                        entry.slice(
                                RecordBatchLayout.RECORDS_POSITION,
                                RecordBatchLayout.recordsBytes(entry, 0)));
        Batch batch =
                new Batch(
                        RecordBatchLayout.producerId(entry, 0),
                        RecordBatchLayout.producerEpoch(entry, 0),
                        RecordBatchLayout.baseSequence(entry, 0));
        long last = RecordBatchLayout.lastOffset(entry, 0);
        for (long offset = RecordBatchLayout.baseOffset(entry, 0); offset <= last; offset++) {
            boolean isRecord = !TransactionMarkers.isMarker(entry, 0) && cursor.next();
            records.add(
                    new StoredRecord(
                            offset,
                            RecordBatchLayout.leaderEpoch(entry, 0),
                            isRecord
                                    ? RecordBatchLayout.baseTimestampMs(entry, 0)
                                            + cursor.timestampDeltaMs()
                                    : 0,
                            RecordBatchLayout.appendTimeMs(entry, 0),
                            isRecord
                                    ? Optional.of(
                                            StandardCharsets.UTF_8
                                                    .decode(cursor.value())
                                                    .toString())
                                    : Optional.empty(),
                            aborted,
                            batch,
                            offset == last ? entry.limit() : 0));
        }
    }
}
