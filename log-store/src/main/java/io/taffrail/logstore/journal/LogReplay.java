// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes one log's records from the journal back into its segments. Each record names its position,
 * so writing it twice does no harm. Not thread-safe.
 *
 * <p>For example, the recovery point is 140, and the journal has three records of 1,000 bytes that
 * end at the offsets 140, 150 and 160. They belong at the positions 7,000, 8,000 and 9,000. The
 * first is skipped, because it was forced. The other two are adjacent, so one write stores both. If
 * damage in the journal hides the second, the third is written only if the segment itself has valid
 * entries up to position 9,000.
 */
final class LogReplay implements Closeable {
    private final FileSystem files;
    private final Path directory;
    private final TopicPartition partition;
    private final long recoveryPoint;

    /**
     * Entries that wait for one write to the current segment.
     *
     * <p>Invariant: if there are any, they fill the positions from {@link #unwrittenFrom} to {@link
     * #unwrittenEnd} without a gap.
     */
    private final List<ByteBuffer> unwritten = new ArrayList<>();

    private long unwrittenFrom;
    private long unwrittenEnd;
    private long segmentBaseOffset = -1;
    private LogFile segment; // null if its file is missing

    /** Position below which the current segment has no hole, once {@link #unwritten} is written. */
    private long wholeBytes;

    /** Whether entries are missing in the current segment. Its later records are then skipped. */
    private boolean hasHole;

    /** End offset of the last record that was taken, or 0 if there is none. */
    private long endOffset;

    LogReplay(FileSystem files, Path directory, LogCheckpointFile checkpoint) {
        this.files = files;
        this.directory = directory;
        this.partition = checkpoint.partition();
        this.recoveryPoint = checkpoint.recoveryPoint();
    }

    /**
     * Takes the log's next record. Keeps it in memory until {@link #write}.
     *
     * @param afterDamage whether earlier records may be missing; this one then counts only if it
     *     continues the segment
     */
    void add(JournalRecord record, boolean afterDamage) throws IOException {
        if (record.endOffset() <= recoveryPoint) {
            return; // forced, and compaction may have replaced its segment
        }
        if (record.segmentBaseOffset() != segmentBaseOffset) {
            finishSegment();
            openSegment(record.segmentBaseOffset());
        }
        if (record.position() != unwrittenEnd) {
            write();
        }
        if (afterDamage && record.position() > wholeBytes && !hasHole) {
            hasHole = !isWholeUpTo(record.position());
        }
        if (hasHole) {
            return;
        }
        if (unwritten.isEmpty()) {
            unwrittenFrom = record.position();
        }
        unwritten.add(record.entries().duplicate());
        unwrittenEnd = record.position() + record.entries().remaining();
        wholeBytes = unwrittenEnd;
        endOffset = record.endOffset();
    }

    /**
     * Returns whether the segment has valid entries up to {@code position}. Below the recovery
     * point, it checks only their headers.
     */
    private boolean isWholeUpTo(long position) throws IOException {
        if (segment == null || segment.size() < position) {
            return false;
        }
        EntryScanner headers =
                new EntryScanner(segment, partition, Depth.HEADERS, wholeBytes, position);
        while (!headers.atEnd()
                && headers.next() == EntryCheck.VALID
                && RecordBatchLayout.baseOffset(headers.buffer(), headers.at()) < recoveryPoint) {
            wholeBytes = headers.nextPosition();
        }
        EntryScanner unforced =
                new EntryScanner(segment, partition, Depth.WHOLE, wholeBytes, position);
        while (!unforced.atEnd()) {
            if (unforced.next() != EntryCheck.VALID) {
                return false;
            }
        }
        return true;
    }

    /**
     * Opens a segment if its file exists. Recovery decides later whether a missing one was deleted
     * by retention or is lost.
     */
    private void openSegment(long baseOffset) throws IOException {
        Path path = SegmentContext.file(directory, baseOffset, SegmentContext.LOG_SUFFIX);
        segmentBaseOffset = baseOffset;
        wholeBytes = 0;
        hasHole = false;
        segment = files.exists(path) ? files.open(path, OpenMode.READ_WRITE) : null;
    }

    /** Writes the records that are in memory, with one write. */
    void write() throws IOException {
        if (segment != null && !unwritten.isEmpty()) {
            segment.write(unwrittenFrom, unwritten.toArray(ByteBuffer[]::new));
        }
        unwritten.clear();
    }

    private void finishSegment() throws IOException {
        write();
        if (segment != null) {
            segment.force();
        }
        close();
    }

    /** Forces the records, and notes for recovery how far the log is durable (P17). */
    void finish() throws IOException {
        finishSegment();
        if (endOffset == 0) {
            return;
        }
        try (FsyncedEnd fsyncedEnd = FsyncedEnd.read(files, directory)) {
            fsyncedEnd.raise(endOffset);
        }
    }

    @Override
    public void close() throws IOException {
        if (segment != null) {
            segment.close();
            segment = null;
        }
    }
}
