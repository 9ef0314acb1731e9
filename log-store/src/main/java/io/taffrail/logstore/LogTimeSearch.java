// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds records by time. Like {@link LogReader}, it takes no lock, and starts again if a segment
 * has left the log meanwhile. Thread-safe.
 */
record LogTimeSearch(PartitionLog log, SegmentContext context, LogReader reader) {
    Optional<TimedOffset> offsetOfHighestTime(Visibility visible) throws IOException {
        while (true) {
            Search search = searchHighestTime(visible);
            if (search.complete) {
                return search.found;
            }
            log.awaitChange();
        }
    }

    Optional<TimedOffset> offsetOfTime(long timestampMs, Visibility visible) throws IOException {
        while (true) {
            Search search = searchByTime(timestampMs, visible);
            if (search.complete) {
                return search.found.filter(record -> record.offset() < visible.endOffset());
            }
            log.awaitChange();
        }
    }

    /**
     * Result of a search by time. It is incomplete if a segment has left the log since the list was
     * read.
     */
    private record Search(boolean complete, Optional<TimedOffset> found) {}

    /** Reports damage if a second read meets it too. A truncation may have disturbed the first. */
    private void confirm(Segment segment, DamagedEntryException met) throws IOException {
        long offset = segment.search().offsetBeforeDamage(met.position());
        new LogScrubbing(log, reader).scrub(offset, log.logEndOffset(), 0);
    }

    /** Searches the newest segments first, so that their times rule out most of the older ones. */
    private Search searchHighestTime(Visibility visible) throws IOException {
        long startOffset = log.logStartOffset();
        MaxTimestampSearch highest =
                new MaxTimestampSearch(log, context.timestampType(), startOffset, visible);
        List<Segment> segments = log.segments();
        Optional<TimedOffset> found = Optional.empty();
        for (int i = LogReader.indexOf(segments, visible.endOffset() - 1); i >= 0; i--) {
            Segment segment = segments.get(i);
            if (!reader.acquire(segment)) {
                return new Search(false, Optional.empty());
            }
            try {
                long highestSoFarMs =
                        found.isPresent() ? found.get().timestampMs() : Long.MIN_VALUE;
                OptionalLong timeMs = highest.find(segment, highestSoFarMs);
                if (timeMs.isPresent()) {
                    found = offsetOfTime(segment, timeMs.getAsLong(), visible);
                }
            } catch (DamagedEntryException e) {
                confirm(segment, e);
                throw e;
            } finally {
                segment.release();
            }
        }
        return new Search(log.logStartOffset() == startOffset, found);
    }

    private Search searchByTime(long timestampMs, Visibility visible) throws IOException {
        for (Segment segment : log.segments()) {
            if (segment.baseOffset() >= visible.endOffset()) {
                break;
            }
            if (segment.summary().maxTimestampMs() < timestampMs) {
                continue; // without opening its file
            }
            if (!reader.acquire(segment)) {
                return new Search(false, Optional.empty());
            }
            try {
                Optional<TimedOffset> found = offsetOfTime(segment, timestampMs, visible);
                if (found.isPresent()) {
                    return new Search(true, found);
                }
            } catch (DamagedEntryException e) {
                confirm(segment, e);
                throw e;
            } finally {
                segment.release();
            }
        }
        return new Search(true, Optional.empty());
    }

    private Optional<TimedOffset> offsetOfTime(
            Segment segment, long timestampMs, Visibility visible) throws IOException {
        OptionalLong position = segment.search().positionOfTime(timestampMs);
        if (position.isEmpty()) {
            return Optional.empty();
        }
        EntryScanner scanner =
                segment.scan(Depth.WHOLE, position.getAsLong(), segment.summary().logBytes());
        while (!scanner.atEnd()) {
            EntryCheck check = scanner.next();
            if (check != EntryCheck.VALID) {
                throw new DamagedEntryException(segment.path(), scanner.position(), -1, check);
            }
            Optional<TimedOffset> found =
                    visible.aborted().contains(scanner.buffer(), scanner.at())
                            ? Optional.empty()
                            : offsetOfTime(scanner.buffer(), scanner.at(), timestampMs);
            if (found.isPresent()
                    || RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at())
                            >= visible.endOffset()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the first record of an entry that is at or above the log start and whose timestamp is
     * at least {@code timestampMs}.
     */
    private Optional<TimedOffset> offsetOfTime(ByteBuffer entry, int at, long timestampMs)
            throws IOException {
        TimestampType type = context.timestampType();
        if (type.maxTimestampMs(entry, at) < timestampMs) {
            return Optional.empty();
        }
        int leaderEpoch = RecordBatchLayout.leaderEpoch(entry, at);
        long baseOffset = RecordBatchLayout.baseOffset(entry, at);
        RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
        while (records.next()) {
            long offset = baseOffset + records.offsetDelta();
            long recordMs = type.timestampMs(entry, at, records);
            if (recordMs >= timestampMs && offset >= log.logStartOffset()) {
                return Optional.of(new TimedOffset(offset, recordMs, leaderEpoch));
            }
        }
        return Optional.empty();
    }
}
