// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.compaction.TombstoneAges;
import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.segment.Segment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The steps of a {@link LogCompactor} that need the inside of a log: which segments it may rewrite,
 * and the changes that store its result. Each change takes the {@link PartitionLog#generation} in
 * which the pass began, and fails if the log was truncated since. Thread-safe.
 */
final class CompactableLog {
    private final PartitionLog log;
    private final LogGuard guard;
    private final LogChanges changes;
    private final LogSegments segments;
    private final LogWriter writer;
    private final DurableLogState claims;
    private final LeaderEpochs epochs;
    private final GroupCommit groupCommit;

    CompactableLog(
            PartitionLog log,
            LogGuard guard,
            LogChanges changes,
            LogSegments segments,
            LogWriter writer,
            DurableLogState claims,
            LeaderEpochs epochs,
            GroupCommit groupCommit) {
        this.log = log;
        this.guard = guard;
        this.changes = changes;
        this.segments = segments;
        this.writer = writer;
        this.claims = claims;
        this.epochs = epochs;
        this.groupCommit = groupCommit;
    }

    /**
     * Returns the closed segments that lie wholly below the stable offset. Leaves out those that a
     * replay of the journal would write to, because compaction moves their entries.
     */
    List<Segment> segments() {
        List<Segment> all = segments.current();
        // The pin is read last, because it may be placed just before the stable offset passes it.
        long endOffset =
                Math.min(
                        Math.min(log.stableOffset(), claims.replayStartOffset()),
                        LogPin.limitOf(log));
        return all.subList(0, all.size() - 1).stream()
                .filter(segment -> segment.endOffset() <= endOffset)
                .toList();
    }

    /**
     * Raises the tombstone horizon. Must return before the tombstones are removed, because only
     * then is the horizon durable.
     */
    void raiseTombstoneHorizon(long offset, long generation) throws IOException {
        changes.runInUpkeep(() -> {
            requireGeneration(generation);
            claims.raiseTombstoneHorizon(offset);
        });
    }

    /**
     * Replaces segments with the one that compaction made of them. Returns false if one has left
     * the log.
     */
    boolean replace(List<Segment> originals, CompactionSwap swap, long generation)
            throws IOException {
        return guard.changingInUpkeep(
                        () -> {
                            requireGeneration(generation);
                            Optional<Segment> replacement = segments.replace(originals, swap);
                            log.reportChange();
                            return replacement;
                        })
                .isPresent();
    }

    /**
     * Closes and forces a segment, so that only the stable offset keeps it out of {@link
     * #segments}.
     */
    void settle(Segment segment) throws IOException {
        changes.runInUpkeep(() -> {
            if (segments.active() == segment) {
                writer.roll();
            }
        });
        if (segment.endOffset() > claims.replayStartOffset()) {
            log.flush();
            guard.exclusivelyInUpkeep(
                    () -> claims.raiseRecoveryPoint(groupCommit.durableEndOffset()));
        }
    }

    /** Calls {@link LogSegments#replaceFirst}. */
    void replaceFirst(Segment first, CompactionSwap swap, ProducerStates producers, long generation)
            throws IOException {
        changes.runInUpkeep(() -> {
            requireGeneration(generation);
            segments.replaceFirst(first, swap, producers);
            epochs.truncateFromStart(segments.current().get(0).baseOffset());
        });
    }

    long activeBytes() {
        return segments.active().summary().logBytes();
    }

    void closeActiveSegment() throws IOException {
        changes.runInUpkeep(writer::roll);
    }

    TombstoneAges tombstoneAges() {
        return claims.tombstoneAges();
    }

    /** Stores how far the log is compacted, and the ages of the tombstones below that. */
    void compactedTo(long endOffset, TombstoneAges ages, long generation) throws IOException {
        changes.runInUpkeep(() -> {
            requireGeneration(generation);
            claims.noteCompaction(endOffset, ages);
            segments.deleteMergedSnapshots(Math.min(endOffset, groupCommit.durableEndOffset()));
        });
    }

    /** Throws if entries that were read in {@code generation} may have left the log. */
    private void requireGeneration(long generation) throws LogFailedException {
        if (generation != log.generation()) {
            throw new LogFailedException(
                    log.directory() + " was truncated during its compaction", null);
        }
    }
}
