// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.compaction.RewritePlan;
import io.taffrail.logstore.compaction.RewritePlan.Group;
import io.taffrail.logstore.compaction.RewritePlan.Survey;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.batch.CompactionRecordFilter;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * One pass of compaction over neighbouring segments. It first reads them to learn what each would
 * lose, and then writes only those that {@link RewritePlan} chooses. For one thread.
 */
final class CompactionPass {
    private final PartitionLog log;
    private final CompactionReader reader;
    private final List<Segment> segments;
    private final CompactionFilter filter;
    private final List<CompactionFilter> filterAtSegment = new ArrayList<>();
    private long bytesWritten;
    private long tombstonesDropped;

    CompactionPass(
            PartitionLog log,
            CompactionReader reader,
            List<Segment> segments,
            CompactionFilter.Rules rules) {
        this.log = log;
        this.reader = reader;
        this.segments = segments;
        this.filter = new CompactionFilter(log, rules);
    }

    long bytesWritten() {
        return bytesWritten;
    }

    long tombstonesDropped() {
        return tombstonesDropped;
    }

    /** Returns the offset of the first tombstone or marker that a later pass may drop. */
    long firstWaitingOffset() {
        return filter.firstWaitingOffset();
    }

    /** Reads the segments, and returns the groups to write. Call this once. */
    List<Group> plan() throws IOException {
        List<Survey> surveys = new ArrayList<>();
        for (Segment segment : segments) {
            filterAtSegment.add(filter.fork());
            Surveyor surveyor = new Surveyor(segment);
            reader.forEachEntry(segment, surveyor);
            surveys.add(
                    new Survey(
                            segment.baseOffset(),
                            segment.summary(),
                            surveyor.changes,
                            surveyor.keptBytes));
        }
        LogConfig config = log.config();
        // A segment counts as young as its last append, so a merge delays retention.
        long maxSpanMs =
                config.retentionAge()
                        .filter(age -> config.delete())
                        .map(age -> age.toMillis() / 4)
                        .orElse(Long.MAX_VALUE);
        long roomBytes = log.environment().reserve().roomBytes();
        return new RewritePlan(
                        config.segmentBytes(), roomBytes / 4, maxSpanMs, log.compactedEndOffset())
                .groups(surveys);
    }

    /** Adds up what stays of a segment, without compressing anything. */
    private final class Surveyor implements CompactionReader.EntryVisitor {
        private final long endOffset;
        private final CompactionRecordFilter latest;
        private boolean changes;
        private long keptBytes;

        Surveyor(Segment segment) {
            this.endOffset = segment.endOffset();
            this.latest = filter.latestIn(segment);
        }

        @Override
        public boolean visit(ByteBuffer entry, int at) throws IOException {
            CompactionRecordFilter keeps = filter.recordsOf(entry, at, latest);
            RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
            long base = RecordBatchLayout.baseOffset(entry, at);
            long plain = 0;
            long dropped = 0;
            while (records.next()) {
                plain += records.recordBytes();
                dropped +=
                        keeps.keep(records, base + records.offsetDelta())
                                ? 0
                                : records.recordBytes();
            }
            boolean stays = filter.keepsEntry(entry, at, dropped < plain, endOffset);
            changes |= dropped > 0 || !stays;
            if (stays) {
                keptBytes +=
                        RecordBatchLayout.entryBytes(entry, at)
                                - RecordBatchLayout.recordsBytes(entry, at)
                                        * dropped
                                        / Math.max(1, plain);
            }
            return true;
        }
    }

    /**
     * Replaces the groups.
     *
     * @throws DiskFullException if one had no room, even after all others had given theirs back
     */
    void write(List<Group> groups, LongSupplier tombstoneEnd) throws IOException {
        List<Group> postponed = new ArrayList<>();
        for (Group group : groups) {
            try {
                replace(group, tombstoneEnd);
            } catch (DiskFullException e) {
                postponed.add(group);
            }
        }
        for (Group group : postponed) {
            replace(group, tombstoneEnd);
        }
    }

    private void replace(Group group, LongSupplier tombstoneEnd) throws IOException {
        for (int from = group.from(); from < group.end(); from++) {
            Segment first = segments.get(from);
            if (!reader.isDeleted(first) && tryReplace(group, from, tombstoneEnd)) {
                return;
            }
            if (!reader.isDeleted(first)) {
                throw new CompactionReader.OutdatedException();
            }
        }
    }

    /**
     * Replaces a group from the index {@code from} on. Returns false if that segment has left the
     * log.
     */
    private boolean tryReplace(Group group, int from, LongSupplier tombstoneEnd)
            throws IOException {
        List<Segment> originals = segments.subList(from, group.end());
        CompactionFilter own = filterAtSegment.get(from).fork();
        CompactedCopy copy = new CompactedCopy(log, originals, group);
        try {
            CompactionSwap swap = copy.write(reader, own);
            reader.requireCurrent();
            if (own.horizon() > 0) {
                raiseHorizon(own.horizon(), tombstoneEnd);
            }
            if (reader.isDeleted(originals.get(0))
                    || !log.compactable().replace(originals, swap, reader.generation())) {
                return false;
            }
            tombstonesDropped += own.tombstonesDropped();
            return true;
        } finally {
            bytesWritten += copy.bytesWritten();
            copy.deleteLeftover();
        }
    }

    /**
     * Raises the tombstone horizon, unless a replica that has come since the pass began needs what
     * it drops. One that subscribes after the second check is restarted by the horizon (P22).
     */
    private void raiseHorizon(long horizon, LongSupplier tombstoneEnd) throws IOException {
        if (horizon <= tombstoneEnd.getAsLong()) {
            log.compactable().raiseTombstoneHorizon(horizon, reader.generation());
            if (horizon <= tombstoneEnd.getAsLong()) {
                return;
            }
        }
        throw new CompactionReader.OutdatedException();
    }
}
