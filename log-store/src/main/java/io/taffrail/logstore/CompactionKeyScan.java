// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.SupersededRecords;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.model.batch.CompactionRecordFilter;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads the keys and producers of the entries that no compaction has covered yet, as the first step
 * of a compaction pass. Aborted records supersede nothing (T13). For one thread.
 */
final class CompactionKeyScan {
    /**
     * What a pass knows about the entries below {@code endOffset}.
     *
     * @param producers state after these entries
     */
    record Keys(long endOffset, SupersededRecords superseded, ProducerStates producers) {
        /** Returns the knowledge of a pass that covers no new entries. */
        static Keys none(PartitionLog log) throws IOException {
            long endOffset = log.compactedEndOffset();
            return new Keys(endOffset, new SupersededRecords(0, 0), log.producersAsOf(endOffset));
        }
    }

    private final PartitionLog log;
    private final CompactionReader reader;
    private final AbortedRanges aborted;
    private final List<Segment> segments;
    private final List<Segment> dirty;
    private final SupersededRecords superseded;
    private long endOffset;

    /**
     * Creates a scan.
     *
     * @param segments from the log's first one on; the last one must end above {@code fromOffset}
     */
    CompactionKeyScan(
            PartitionLog log,
            CompactionReader reader,
            AbortedRanges aborted,
            List<Segment> segments,
            long fromOffset,
            int memoryBytes) {
        this.log = log;
        this.reader = reader;
        this.aborted = aborted;
        this.segments = segments;
        this.endOffset = fromOffset;
        this.dirty = segments.stream().filter(each -> each.endOffset() > fromOffset).toList();
        this.superseded =
                new SupersededRecords(
                        memoryBytes,
                        dirty.stream()
                                .mapToLong(each -> each.endOffset() - each.baseOffset())
                                .sum());
    }

    /** Reads to the end of the segments, or until the memory is full. */
    Keys run() throws IOException {
        ProducerStates producers = log.producersAsOf(dirty.get(0).baseOffset());
        for (Segment segment : dirty) {
            if (!reader.forEachEntry(segment, (entry, at) -> add(entry, at, producers))) {
                break;
            }
        }
        return new Keys(endOffset, superseded, producers);
    }

    private boolean add(ByteBuffer entry, int at, ProducerStates producers) throws IOException {
        if (!aborted.contains(entry, at) && !addKeys(entry, at)) {
            return false;
        }
        producers.stored(entry, at);
        producers.limitAborted();
        endOffset = Math.max(endOffset, RecordBatchLayout.endOffset(entry, at));
        return true;
    }

    private boolean addKeys(ByteBuffer entry, int at) throws IOException {
        long from = Math.max(endOffset, log.logStartOffset());
        RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
        while (records.next()) {
            long offset = RecordBatchLayout.baseOffset(entry, at) + records.offsetDelta();
            while (offset >= from && records.hasKey() && !superseded.add(records.key(), offset)) {
                judgeRecordsBelow(offset);
                if (!superseded.forgetKeys()) {
                    return false;
                }
            }
        }
        return true;
    }

    private void judgeRecordsBelow(long offset) throws IOException {
        for (Segment segment : segments.subList(0, LogReader.indexOf(segments, offset) + 1)) {
            CompactionRecordFilter filter = superseded.filter(segment.baseOffset());
            reader.forEachEntry(
                    segment,
                    (entry, at) -> {
                        long base = RecordBatchLayout.baseOffset(entry, at);
                        RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
                        while (records.next()) {
                            filter.keep(records, base + records.offsetDelta());
                        }
                        return RecordBatchLayout.endOffset(entry, at) < offset;
                    });
        }
    }
}
