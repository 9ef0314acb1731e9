// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads the verified entries of a log for one run of compaction, as long as the log stays the one
 * with which the run began. For one thread.
 */
final class CompactionReader {
    private final PartitionLog log;
    private final long generation;
    private final LogConfig config;
    private final Runnable onProgress;
    private long bytesRead;

    /** End of a pass whose log has changed under it. The next pass begins again. */
    static final class OutdatedException extends IOException {
        private static final long serialVersionUID = 1;
    }

    interface EntryVisitor {
        /** Visits an entry. Returns false to stop. */
        boolean visit(ByteBuffer entry, int at) throws IOException;
    }

    CompactionReader(PartitionLog log, Runnable onProgress) {
        this.onProgress = onProgress;
        this.log = log;
        this.generation = log.generation();
        this.config = log.config();
    }

    long generation() {
        return generation;
    }

    long bytesRead() {
        return bytesRead;
    }

    /**
     * Throws if the log was closed or truncated, or has other settings, which may forbid the pass.
     */
    void requireCurrent() throws IOException {
        if (log.isClosed()) {
            throw new LogFailedException(
                    log.directory() + " was closed during its compaction", null);
        }
        if (generation != log.generation() || !config.equals(log.config())) {
            throw new OutdatedException();
        }
    }

    /** Returns whether retention or a trim has deleted all records of a segment. */
    boolean isDeleted(Segment segment) {
        return segment.endOffset() <= log.logStartOffset();
    }

    /**
     * Visits the entries of a segment. Returns false if the visitor stopped. A deleted segment may
     * have none: if it ended the pass, steady retention would keep a long pass from ever finishing.
     */
    boolean forEachEntry(Segment segment, EntryVisitor visitor) throws IOException {
        if (!segment.acquire()) {
            if (isDeleted(segment)) {
                return true;
            }
            throw new OutdatedException();
        }
        try {
            EntryScanner scanner = segment.scan(Depth.WHOLE, 0, segment.summary().logBytes());
            long expected = segment.baseOffset();
            while (!scanner.atEnd()) {
                requireCurrent();
                EntryCheck check = scanner.next();
                if (check != EntryCheck.VALID) {
                    throw new DamagedEntryException(
                            segment.path(), scanner.position(), expected, check);
                }
                expected = RecordBatchLayout.endOffset(scanner.buffer(), scanner.at());
                bytesRead += RecordBatchLayout.entryBytes(scanner.buffer(), scanner.at());
                onProgress.run();
                if (!visitor.visit(scanner.buffer(), scanner.at())) {
                    return false;
                }
            }
            return true;
        } finally {
            segment.release();
        }
    }

    /** Returns whether one of the segments has the marker of a transaction. */
    boolean findsMarker(List<Segment> segments) throws IOException {
        for (Segment segment : segments) {
            if (!forEachEntry(segment, (entry, at) -> !TransactionMarkers.isMarker(entry, at))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the offset of the last record that readers of committed records get, or -1. It may
     * return any such record from {@code enoughOffset} on instead, which saves reading.
     */
    long lastVisibleOffset(Visibility visible, long enoughOffset) throws IOException {
        long[] last = {-1};
        EntryVisitor search =
                (entry, at) -> {
                    if (RecordBatchLayout.endOffset(entry, at) > visible.endOffset()) {
                        return false;
                    }
                    if (!visible.aborted().contains(entry, at)) {
                        RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
                        while (records.next()) {
                            last[0] =
                                    RecordBatchLayout.baseOffset(entry, at) + records.offsetDelta();
                        }
                    }
                    return last[0] < enoughOffset;
                };
        List<Segment> segments = log.segments();
        for (int i = segments.size() - 1; i >= 0 && last[0] < 0; i--) {
            forEachEntry(segments.get(i), search);
        }
        return last[0];
    }
}
