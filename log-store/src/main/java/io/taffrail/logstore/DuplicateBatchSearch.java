// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.producer.SequencedBatch;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Finds the stored batches that a producer's retries in one request repeat, so that they can be
 * compared. It reads the log without its lock, and finds nothing more there once the request has
 * caused a fixed amount of work. For one thread.
 */
final class DuplicateBatchSearch {
    private static final long MAX_WORK_BYTES = 128 << 20;

    /** Work of reading one header. A request can thus search 262,144 entries. */
    private static final int HEADER_WORK_BYTES = 512;

    private final PartitionLog log;
    private long workBytes;
    private long lastFoundEndOffset;

    /** Records of an entry, of which compaction may have removed some. */
    record StoredRecords(RecordCursor cursor, long baseTimestampMs) {}

    DuplicateBatchSearch(PartitionLog log) {
        this.log = log;
    }

    /**
     * Returns the batch in which the producer of {@code retry} used a sequence.
     *
     * @param remembered last batches of the producer, oldest first
     */
    Optional<SequencedBatch> find(
            ProducedBatch retry, int sequence, List<SequencedBatch> remembered) throws IOException {
        for (int i = remembered.size() - 1; i >= 0; i--) {
            if (remembered.get(i).holds(sequence)) {
                return Optional.of(remembered.get(i));
            }
        }
        // The batches of a request were appended together, so try next to the last one first.
        Optional<SequencedBatch> found =
                lastFoundEndOffset == 0
                        ? Optional.empty()
                        : scan(retry, sequence, lastFoundEndOffset - 1, lastFoundEndOffset + 1);
        // Each sequence took an offset. Records of other producers put the original further back.
        SequencedBatch oldest = remembered.get(0);
        long end =
                oldest.baseOffset() - ((oldest.firstSequence() - sequence) & Integer.MAX_VALUE) + 1;
        for (long width = 1;
                found.isEmpty() && end > log.logStartOffset() && mayWork();
                width *= 2) {
            found = scan(retry, sequence, end - width, end);
            end -= width;
        }
        found.ifPresent(batch -> lastFoundEndOffset = batch.lastOffset() + 1);
        return found;
    }

    /** Searches the headers of the entries that have an offset in the range. */
    private Optional<SequencedBatch> scan(ProducedBatch retry, int sequence, long from, long end)
            throws IOException {
        long next = Math.max(from, log.logStartOffset());
        while (next < end && mayWork()) {
            try (LogSlice first = sliceOf(log.read(next, Long.MAX_VALUE, 0))) {
                if (first.bytes() == 0) {
                    break;
                }
                Segment segment = first.segment();
                EntryScanner entries =
                        segment.scan(
                                EntryScanner.Depth.HEADERS,
                                first.position(),
                                segment.summary().logBytes());
                while (!entries.atEnd() && next < end && mayWork()) {
                    EntryCheck check = entries.next();
                    if (check != EntryCheck.VALID) {
                        log.scrub(next, 0); // reports the damage
                        throw new DamagedEntryException(
                                segment.path(), entries.position(), next, check);
                    }
                    workBytes += HEADER_WORK_BYTES;
                    SequencedBatch batch = SequencedBatch.of(entries.buffer(), entries.at());
                    if (hasProducerOf(retry, entries.buffer(), entries.at())
                            && batch.holds(sequence)) {
                        return Optional.of(batch);
                    }
                    next = batch.lastOffset() + 1;
                }
            }
        }
        return Optional.empty();
    }

    /** Returns the records that the log still has of a batch, or empty if its entry is gone. */
    Optional<StoredRecords> read(ProducedBatch retry, SequencedBatch original) throws IOException {
        ByteBuffer entry;
        try (LogSlice slice =
                sliceOf(log.readVerified(original.lastOffset(), original.lastOffset() + 1, 0))) {
            entry = slice.copy();
        }
        workBytes += HEADER_WORK_BYTES;
        if (!entry.hasRemaining()
                || RecordBatchLayout.baseOffset(entry, 0) != original.baseOffset()
                || !hasProducerOf(retry, entry, 0)) {
            return Optional.empty();
        }
        ByteBuffer records = log.plainRecords(entry, 0);
        workBytes += records.remaining();
        return Optional.of(
                new StoredRecords(
                        new RecordCursor(records), RecordBatchLayout.baseTimestampMs(entry, 0)));
    }

    /** Returns whether the request may cause more reads. */
    boolean mayWork() {
        return workBytes < MAX_WORK_BYTES;
    }

    private LogSlice sliceOf(LogReadResult result) throws DamagedFileException {
        if (result instanceof LogReadResult.Damaged damaged) {
            throw new DamagedFileException(log.directory(), damaged.damage().toString());
        }
        return result instanceof LogSlice slice ? slice : LogSlice.empty(0);
    }

    private static boolean hasProducerOf(ProducedBatch retry, ByteBuffer entry, int at) {
        return !TransactionMarkers.isMarker(entry, at)
                && RecordBatchLayout.producerId(entry, at) == retry.producerId()
                && RecordBatchLayout.producerEpoch(entry, at) == retry.producerEpoch();
    }
}
