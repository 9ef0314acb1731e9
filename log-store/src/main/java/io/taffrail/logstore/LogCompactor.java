// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.RewritePlan.Group;
import io.taffrail.logstore.compaction.TombstoneAges;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Compaction of one log, which keeps the last record of each key (P22). The log takes appends and
 * reads meanwhile. Only one thread may compact a log at a time. There are two kinds of pass:
 *
 * <ul>
 *   <li>When closed segments below the stable offset are due, it reads their keys, and removes what
 *       they supersede from the whole log. So below {@link PartitionLog#compactedEndOffset}, each
 *       key has one record, and none is aborted.
 *   <li>When tombstones have expired, it visits only their segments.
 * </ul>
 *
 * <p>A value and its tombstone never go in the same pass, because a reader or a new replica may
 * have got the value a moment before.
 */
public final class LogCompactor {
    private final PartitionLog log;
    private final CompactableLog compactable;
    private final CompactionNeed need;
    private final int mapBytes;
    private volatile long progressNanos;

    /**
     * Result of one run.
     *
     * @param compactedEndOffset offset below which every entry has been through a pass
     */
    public record Result(
            long bytesRead, long bytesWritten, long tombstonesDropped, long compactedEndOffset) {}

    /**
     * Creates a compactor that uses up to {@code mapBytes} of memory for keys. A log with more keys
     * is read several times.
     */
    public LogCompactor(PartitionLog log, int mapBytes) {
        this.log = log;
        this.compactable = log.compactable();
        this.need = log.compactionNeed();
        this.mapBytes = mapBytes;
        this.progressNanos = log.environment().clock().nanoTime();
    }

    /**
     * Runs the passes that are due. After a failure, segments that were replaced stay replaced.
     *
     * @param tombstoneEndOffset offset from which tombstones stay and do not age, because not every
     *     assigned replica has acknowledged and compacted them (P22)
     * @throws io.taffrail.logstore.segment.DamagedEntryException if a pass meets a damaged entry
     * @throws io.taffrail.logstore.files.DiskFullException if the disk has no room for the copy of
     *     a segment
     */
    public Result run(long nowMs, long tombstoneEndOffset) throws IOException {
        return run(nowMs, () -> tombstoneEndOffset);
    }

    /**
     * Runs the passes that are due, during which a replica may subscribe and so lower the offset
     * from which tombstones stay. Ends early if that replica may need what a pass would remove, if
     * the log is truncated, or if its settings change.
     */
    public Result run(long nowMs, LongSupplier tombstoneEnd) throws IOException {
        Clock clock = log.environment().clock();
        long startNanos = clock.nanoTime();
        LongSupplier time =
                () ->
                        SegmentRetention.after(
                                nowMs, Duration.ofNanos(clock.nanoTime() - startNanos));
        return new Run(time, time, time, tombstoneEnd, Long.MAX_VALUE).toItsEnd();
    }

    /**
     * Runs the passes that are due, so that neither downtime nor a jump of the clock expires a
     * tombstone early (P16). Closes the active segment first if the disk is nearly full.
     */
    public Result run(RetentionClock clock, LongSupplier tombstoneEnd) throws IOException {
        return run(clock, tombstoneEnd, Long.MAX_VALUE);
    }

    /** Returns the offset below which tombstones are old enough to be removed, or 0 if none is. */
    public long expiredTombstoneEnd(RetentionClock clock) {
        Duration retention = log.config().deleteRetention();
        long endOffset =
                need.ages().expiredEndOffset(log.timeForExpiry(clock, retention), retention);
        return need.segmentsWithTombstones(endOffset).isEmpty() ? 0 : endOffset;
    }

    /**
     * Like {@link #run(RetentionClock, LongSupplier)}, but the tombstones from {@code heldOffset}
     * on stay. They age all the same.
     */
    public Result run(RetentionClock clock, LongSupplier tombstoneEnd, long heldOffset)
            throws IOException {
        if (need.needsActiveSegment()) {
            compactable.closeActiveSegment();
        }
        Run run =
                new Run(
                        () -> clock.nowMs(log.config().minCompactionLag()),
                        () -> log.timeForExpiry(clock, log.config().deleteRetention()),
                        clock::wallMs,
                        tombstoneEnd,
                        heldOffset);
        Result result = run.toItsEnd();
        if (run.isStuck) {
            throw new IOException(
                    "the batch at offset "
                            + result.compactedEndOffset()
                            + " has more keys than compaction has memory for");
        }
        return result;
    }

    /**
     * Frees the space of the records below the log start, if they take at least 1 MiB and half of
     * their segment. Copies the rest of that segment, whatever the log's cleanup policy is. Returns
     * false if that must be tried again later, for example after an open transaction.
     *
     * @throws io.taffrail.logstore.files.DiskFullException if the disk has no room for the copy
     */
    public boolean freeTrimmedSpace() throws IOException {
        return new TrimmedSegment(log, newReader()).shrink();
    }

    private CompactionReader newReader() {
        return new CompactionReader(
                log, () -> progressNanos = log.environment().clock().nanoTime());
    }

    /**
     * Lets all tombstones age anew. Call this when the partition has got a replica, because that
     * may have brought an old log whose deleted values readers can see.
     */
    public void restartTombstoneAges() throws IOException {
        long generation = log.generation();
        TombstoneAges ages = need.ages();
        if (!ages.marks().isEmpty()) {
            compactable.compactedTo(log.compactedEndOffset(), ages.restarted(), generation);
        }
    }

    /**
     * Returns the time since this compactor was created or has read an entry. Any thread may call
     * it.
     */
    public Duration sinceProgress() {
        return Duration.ofNanos(log.environment().clock().nanoTime() - progressNanos);
    }

    /** State of the run in progress. */
    private final class Run {
        private final CompactionReader reader = newReader();
        private final Duration retention = log.config().deleteRetention();
        private final long formerEndOffset = log.compactedEndOffset();
        private final LongSupplier nowMs;
        private final LongSupplier expiryTimeMs; // may be too early, but never too late
        private final LongSupplier markTimeMs; // the reverse

        private final LongSupplier tombstoneEnd;
        private final long heldOffset;
        private long bytesWritten;
        private long tombstonesDropped;
        private boolean isStuck;

        Run(
                LongSupplier nowMs,
                LongSupplier expiryTimeMs,
                LongSupplier markTimeMs,
                LongSupplier tombstoneEnd,
                long heldOffset) {
            this.nowMs = nowMs;
            this.expiryTimeMs = expiryTimeMs;
            this.markTimeMs = markTimeMs;
            this.tombstoneEnd = tombstoneEnd;
            this.heldOffset = heldOffset;
        }

        Result toItsEnd() throws IOException {
            try {
                AbortIndex.reading(() -> {
                    markTombstones();
                    compactNewSegments();
                    markTombstones();
                    removeExpiredTombstones();
                    return null;
                });
            } catch (CompactionReader.OutdatedException | LogSlice.SliceRevokedException e) {
                // The work is still due, so the next run repeats it.
            } catch (IOException e) {
                // If a truncation has changed the files under the pass, this is no damage.
                if (reader.generation() == log.generation()) {
                    throw e;
                }
            }
            return new Result(
                    reader.bytesRead(), bytesWritten, tombstonesDropped, log.compactedEndOffset());
        }

        /** Lets the tombstones begin to age that every replica has compacted past. */
        private void markTombstones() throws IOException {
            long compactedEnd = log.compactedEndOffset();
            long everywhere = Math.min(compactedEnd, tombstoneEnd.getAsLong());
            TombstoneAges before = need.ages();
            TombstoneAges marked = before.markedTo(everywhere, markTimeMs.getAsLong(), retention);
            if (!marked.equals(before)) {
                compactable.compactedTo(compactedEnd, marked, reader.generation());
            }
        }

        private void compactNewSegments() throws IOException {
            CompactionSchedule schedule = need.schedule();
            long startMs = nowMs.getAsLong();
            long endOffset = schedule.endOffsetAt(startMs);
            boolean isRequired = startMs >= need.requiredFromMs(schedule);
            if (!isRequired && startMs < need.quietFromMs(schedule)) {
                return;
            }
            List<Segment> segments = below(endOffset, compactable.segments());
            if (segments.isEmpty() || endOf(segments) <= formerEndOffset) {
                return; // deleted meanwhile
            }
            Visibility visible = log.visibility(log.highWatermark());
            CompactionKeyScan.Keys keys =
                    new CompactionKeyScan(
                                    log,
                                    reader,
                                    visible.aborted(),
                                    segments,
                                    formerEndOffset,
                                    mapBytes)
                            .run();
            isStuck =
                    keys.endOffset() == formerEndOffset && formerEndOffset >= log.logStartOffset();
            long maxBytes = isRequired ? Long.MAX_VALUE : schedule.cheapBytes(keys.endOffset());
            if (!pass(below(keys.endOffset(), segments), keys, visible, maxBytes)) {
                need.declined(endOffset, reader.generation(), nowMs.getAsLong());
            } else {
                need.passEnded(nowMs.getAsLong());
            }
        }

        private void removeExpiredTombstones() throws IOException {
            List<Segment> segments = need.segmentsWithTombstones(expiredEndOffset());
            if (segments.isEmpty()) {
                return;
            }
            Visibility visible = log.visibility(log.highWatermark());
            long first = need.ages().firstOffset();
            if (need.hasKeptAsLastRecord(first)
                    && reader.lastVisibleOffset(visible, first + 1) == first) {
                need.keptLastRecord(
                        first, visible.endOffset()); // only aborted records have followed
                return;
            }
            if (reader.findsMarker(
                    segments)) { // its transaction may have entries in any earlier one
                segments = below(endOf(segments), compactable.segments());
            }
            pass(segments, CompactionKeyScan.Keys.none(log), visible, Long.MAX_VALUE);
        }

        private long expiredEndOffset() {
            if (LogPin.isPlacedOn(log)) {
                return 0;
            }
            return Math.min(
                    need.ages().expiredEndOffset(expiryTimeMs.getAsLong(), retention),
                    Math.min(heldOffset, tombstoneEnd.getAsLong()));
        }

        /**
         * Runs a pass. Returns false, and changes nothing, if it would write more than {@code
         * maxBytes}.
         */
        private boolean pass(
                List<Segment> segments,
                CompactionKeyScan.Keys keys,
                Visibility visible,
                long maxBytes)
                throws IOException {
            if (segments.isEmpty()) {
                return true;
            }
            long expiredEnd = expiredEndOffset();
            long lastRecord = expiredEnd == 0 ? -1 : reader.lastVisibleOffset(visible, expiredEnd);
            // A marker outlasts the run that has removed the entries of its transaction (T13).
            long markerEnd = bytesWritten == 0 ? expiredEnd : 0;
            CompactionFilter.Rules rules =
                    new CompactionFilter.Rules(
                            keys, visible.aborted(), expiredEnd, markerEnd, lastRecord);
            CompactionPass pass = new CompactionPass(log, reader, segments, rules);
            List<Group> groups = pass.plan();
            if (groups.stream().mapToLong(Group::keptBytes).sum() > maxBytes) {
                return false;
            }
            try {
                pass.write(groups, tombstoneEnd);
            } finally {
                bytesWritten += pass.bytesWritten();
                tombstonesDropped += pass.tombstonesDropped();
            }
            long first =
                    Math.min(
                            pass.firstWaitingOffset(), Math.min(endOf(segments), keys.endOffset()));
            compactable.compactedTo(
                    keys.endOffset(), need.ages().startingAt(first), reader.generation());
            if (lastRecord < expiredEnd) {
                need.keptLastRecord(lastRecord, visible.endOffset());
            }
            return true;
        }
    }

    /** Returns the segments that begin below {@code endOffset}. */
    private static List<Segment> below(long endOffset, List<Segment> segments) {
        return segments.stream().filter(segment -> segment.baseOffset() < endOffset).toList();
    }

    private static long endOf(List<Segment> segments) {
        return segments.get(segments.size() - 1).endOffset();
    }
}
