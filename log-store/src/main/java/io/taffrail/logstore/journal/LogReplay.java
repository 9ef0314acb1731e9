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

/** Replay of one log's records into its segments. Not thread-safe. */
final class LogReplay implements Closeable {
    private final FileSystem files;
    private final Path directory;
    private final TopicPartition partition;
    private final long recoveryPoint;
    private final List<ByteBuffer> unwritten = new ArrayList<>();
    private long unwrittenFrom;
    private long unwrittenEnd;
    private long segmentBaseOffset = -1;
    private LogFile segment; // null if its file is missing
    private long wholeBytes; // of that segment: no hole lies below this
    private boolean hasHole;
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

    /** A missing segment was deleted by retention, or is lost. Recovery tells which. */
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
