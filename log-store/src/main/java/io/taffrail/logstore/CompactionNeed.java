// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.TombstoneAges;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells when a {@link LogCompactor} has work in a log: new segments are due ({@link
 * CompactionSchedule}), or tombstones begin or cease to age ({@link TombstoneAges}). Thread-safe.
 */
public final class CompactionNeed {
    /** Pass of a quiet log that would have written too much. */
    private record Declined(long endOffset, long generation, long timeMs) {}

    /** Expired tombstone that stays while no record follows it. */
    private record LastRecord(long offset, long stableOffset) {}

    private final PartitionLog log;
    private volatile long lastPassMs = Long.MIN_VALUE;
    private volatile Declined declined = new Declined(0, 0, Long.MIN_VALUE);
    private volatile LastRecord lastRecord = new LastRecord(-1, 0);

    CompactionNeed(PartitionLog log) {
        this.log = log;
    }

    /** Returns whether {@link LogCompactor#run(long, long)} may change the log. */
    public boolean isDue(long nowMs, long tombstoneEndOffset) {
        return nowMs > idleUntilMs(tombstoneEndOffset);
    }

    /**
     * Returns the time until which no pass is due, unless the log changes or the disk gets full. It
     * is in the past while a tombstone waits for other replicas. {@link Long#MAX_VALUE} means for
     * ever.
     */
    public long idleUntilMs() {
        return idleUntilMs(Long.MAX_VALUE);
    }

    private long idleUntilMs(long tombstoneEndOffset) {
        CompactionSchedule schedule = schedule();
        long dueMs =
                Math.min(
                        Math.min(requiredFromMs(schedule), quietFromMs(schedule)),
                        tombstonesDueMs(tombstoneEndOffset));
        return dueMs == Long.MIN_VALUE || dueMs == Long.MAX_VALUE ? dueMs : dueMs - 1;
    }

    /**
     * Returns the size of the closed segments that wait for their first pass, for whatever reason.
     */
    public long backlogBytes() {
        List<Segment> all = log.segments();
        return all.subList(0, all.size() - 1).stream()
                .filter(segment -> segment.endOffset() > log.compactedEndOffset())
                .mapToLong(segment -> segment.summary().logBytes())
                .sum();
    }

    /**
     * Returns whether work can become due before {@link #idleUntilMs}, because the disk fills or a
     * checkpoint releases segments from the journal.
     */
    public boolean mayComeEarly() {
        return backlogBytes() > 0
                || log.compactable().activeBytes() >= CompactionSchedule.LEAST_BYTES;
    }

    /** Returns whether the disk is too full to wait until the active segment closes by itself. */
    boolean needsActiveSegment() {
        long bytes = log.compactable().activeBytes();
        return bytes >= CompactionSchedule.LEAST_BYTES
                && CompactionSchedule.crowdsTheDisk(bytes, log.environment().reserve().roomBytes());
    }

    CompactionSchedule schedule() {
        long compactedEndOffset = log.compactedEndOffset();
        long cleanBytes = 0;
        List<SegmentSummary> dirty = new ArrayList<>();
        for (Segment segment : log.compactable().segments()) {
            if (segment.endOffset() <= compactedEndOffset) {
                cleanBytes += segment.summary().logBytes();
            } else {
                dirty.add(segment.summary());
            }
        }
        return new CompactionSchedule(log.config(), cleanBytes, dirty, lastPassMs);
    }

    long requiredFromMs(CompactionSchedule schedule) {
        return schedule.dirty().isEmpty()
                ? Long.MAX_VALUE
                : schedule.requiredFromMs(log.environment().reserve().roomBytes());
    }

    long quietFromMs(CompactionSchedule schedule) {
        long lastAppendMs = Long.MIN_VALUE;
        for (Segment segment : log.segments()) {
            lastAppendMs = segment.isEmpty() ? lastAppendMs : segment.summary().maxAppendTimeMs();
        }
        Declined last = declined;
        return schedule.quietFromMs(
                Math.max(lastAppendMs, last.timeMs),
                last.generation == log.generation() ? last.endOffset : 0);
    }

    private long tombstonesDueMs(long tombstoneEndOffset) {
        long endOffset = Math.min(log.compactedEndOffset(), tombstoneEndOffset);
        TombstoneAges ages = ages();
        if (ages.lacksMarkBelow(endOffset)) {
            return Long.MIN_VALUE;
        }
        return segmentsWithTombstones(endOffset).isEmpty()
                ? Long.MAX_VALUE
                : ages.nextExpiryMs(log.config().deleteRetention());
    }

    /** Returns the ages of the tombstones that retention has left. */
    TombstoneAges ages() {
        TombstoneAges ages = log.compactable().tombstoneAges();
        return ages.startingAt(Math.max(ages.firstOffset(), log.segments().get(0).baseOffset()));
    }

    /**
     * Returns the segments that may have tombstones or markers to remove below {@code endOffset}.
     */
    List<Segment> segmentsWithTombstones(long endOffset) {
        long first = ages().firstOffset();
        if (first >= endOffset || lastRecord.equals(new LastRecord(first, log.stableOffset()))) {
            return List.of();
        }
        return log.compactable().segments().stream()
                .filter(each -> each.endOffset() > first && each.baseOffset() < endOffset)
                .toList();
    }

    void passEnded(long nowMs) {
        lastPassMs = nowMs;
    }

    /** Notes that a pass up to {@code endOffset} would write too much for a quiet log. */
    void declined(long endOffset, long generation, long nowMs) {
        declined = new Declined(endOffset, generation, nowMs);
    }

    boolean hasKeptAsLastRecord(long offset) {
        return lastRecord.offset == offset;
    }

    void keptLastRecord(long offset, long stableOffset) {
        lastRecord = new LastRecord(offset, stableOffset);
    }
}
