// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.compaction.TombstoneAges;
import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.recovery.DamagedRange.Kind;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.logstore.recovery.SegmentScan.BadTail;
import io.taffrail.logstore.segment.BackgroundDiskBudget;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.FileRange;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Recovery of a log from the files on disk, in these steps:
 *
 * <ol>
 *   <li>Delete unfinished files, and finish or undo an interrupted compaction.
 *   <li>Open the segments from the first to the last.
 *   <li>Recover the producers, delete segments below the log start, and recover the leader epochs.
 *   <li>Rewrite indexes that a power failure has torn.
 *   <li>Force everything that is kept, because what was read may only be in the page cache (P18).
 *   <li>Write a checkpoint without a journal key, unless the one on disk can stay.
 * </ol>
 *
 * <p>The hard part is to tell an interrupted write from damage, because both leave a bad entry. The
 * log's claims decide (P17). Suppose that the checkpoint has the recovery point 140, {@code
 * fsynced-end} has 170, and segments begin at 0 and 100. The first segment ends below the recovery
 * point, so it is opened from its index without a scan. The second is scanned:
 *
 * <ul>
 *   <li>If it ends with half an entry at offset 185, that is a torn tail, and it is truncated. Any
 *       later segments are deleted. Recovery truncates only a torn tail, and segments after a gap
 *       above everything that was forced.
 *   <li>If the entry at 150 is bad, it was once forced, so it is corrupt. Nothing is truncated, and
 *       the log rejects appends until it is repaired.
 *   <li>If it ends with a whole entry at 160, the records 160 to 169 are reported as lost.
 * </ul>
 *
 * <p>The recovered log holds no file open until it is used. One thread runs a recovery.
 */
public final class LogRecovery {
    private static final int REWRITE_BYTES = 256 << 10;

    /** Size up to which the copy of a torn tail may use the reserve, like other small files. */
    private static final int SMALL_TAIL_BYTES = 1 << 20;

    private final SegmentContext context;
    private final FlushPolicy flush;
    private final JournalState journal;
    private final List<String> notes = new ArrayList<>();
    private final List<DamagedRange> damage = new ArrayList<>();
    private final Set<LossSuspicion> suspicions = EnumSet.noneOf(LossSuspicion.class);
    private final List<Segment> segments = new ArrayList<>();
    private final Set<Segment> scanned = new HashSet<>();
    private final Set<Segment> verified = new HashSet<>(); // scanned, and without damage
    private final LeaderEpochs scannedEpochs;

    private List<Path> names; // in the directory, before any segment was opened
    private LogCheckpointFile checkpoint;
    private boolean hasCheckpoint; // false if the checkpoint above is made up from the segments
    private FsyncedEnd fsyncedEnd;

    /**
     * Highest offset up to which a file claims that the log was durable.
     *
     * <p>Invariant: once the segments are open, the log reaches this offset or {@link #damage} is
     * not empty. So a log never loses such records silently.
     */
    private long knownEndOffset;

    /** End of the segments that were opened without a scan. They all precede the scanned ones. */
    private long trustedEndOffset;

    /** End of the segments that were opened so far, and finally the log end. */
    private long endOffset;

    private int lastEpoch = -1;
    private long bytesCut;
    private long bytesScanned;
    private boolean cutMayHaveBeenAcknowledged;

    private LogRecovery(
            SegmentContext context, List<Path> names, FlushPolicy flush, JournalState journal) {
        this.context = context;
        this.names = names;
        this.journal = journal;
        this.flush = flush;
        this.scannedEpochs = LeaderEpochs.none(context.files(), context.directory());
    }

    /**
     * Opens the log in {@code context}'s directory, which must exist.
     *
     * @param cleanEndOffset log end in the mark of the last clean shutdown, if there is a valid one
     *     (P3)
     * @param names files in that directory
     * @throws NewerFormatException if an entry has a newer format than this version can read
     * @throws IOException if the log needs a journal that was not replayed, or cannot be read or
     *     written
     */
    public static RecoveredLog run(
            SegmentContext context,
            List<Path> names,
            FlushPolicy flush,
            OptionalLong cleanEndOffset,
            JournalState journal)
            throws IOException {
        return new LogRecovery(context, names, flush, journal).run(cleanEndOffset);
    }

    private RecoveredLog run(OptionalLong cleanEndOffset) throws IOException {
        removeUnfinishedFiles();
        if (names.stream().anyMatch(CompactionSwap::isLeftOver)) {
            CompactionSwap.recover(context, notes);
            names = files().list(context.directory());
        }
        readClaims(cleanEndOffset);
        checkJournal(journal.notReplayed());
        openSegments(segmentBases());
        check(
                knownEndOffset <= endOffset || !damage.isEmpty(),
                "the log ends at %d, below %d, but no damage was noted",
                endOffset,
                knownEndOffset);
        checkCommittedEnd(cleanEndOffset.isEmpty() && hasLostItsClaims());
        ProducerStates producers =
                ProducerRecovery.atEnd(context, names, segments, verified, notes, damage);
        deleteBelowLogStart(producers);
        LeaderEpochs epochs = recoverEpochs();
        Segment active = segments.get(segments.size() - 1);
        try {
            active.reopen(depthOf(active)); // also proves that the file can be written
            if (damage.isEmpty()) {
                // With flush=os, a power failure may lose records below the high watermark.
                fsyncedEnd.lower(endOffset);
                restoreIndexes(active);
            }
            // A new log has only an empty segment. Writing the checkpoint forces its name too.
            if (!names.isEmpty()) {
                makeDurable(active, cleanEndOffset);
            }
            storeClaims(active, epochs);
        } finally {
            active.rest();
            fsyncedEnd.close();
        }
        RecoveryReport report = report(epochs);
        return new RecoveredLog(
                List.copyOf(segments), epochs, producers, checkpoint, fsyncedEnd, report);
    }

    private void removeUnfinishedFiles() throws IOException {
        for (Path file : names) {
            if (file.toString().endsWith(SmallFile.UNFINISHED_SUFFIX)) {
                files().delete(file);
                notes.add("deleted the unfinished file " + file.getFileName());
            }
        }
    }

    private void readClaims(OptionalLong cleanEndOffset) throws IOException {
        Optional<LogCheckpointFile> read = Optional.empty();
        try {
            read = LogCheckpointFile.read(files(), context.directory());
        } catch (DamagedFileException e) {
            notes.add(e.getMessage());
        }
        hasCheckpoint = read.isPresent();
        checkpoint = hasCheckpoint ? read.get() : checkpointThatClaimsNothing();
        fsyncedEnd = FsyncedEnd.read(files(), context.directory());
        knownEndOffset =
                Math.max(
                        Math.max(checkpoint.recoveryPoint(), checkpoint.logStartOffset()),
                        Math.max(fsyncedEnd.offset(), cleanEndOffset.orElse(0)));
        endOffset = checkpoint.logStartOffset();
    }

    private LogCheckpointFile checkpointThatClaimsNothing() {
        List<Long> bases = segmentBases();
        long start = 0;
        if (!bases.isEmpty()) {
            start = bases.getFirst();
            notes.add("found no usable checkpoint, so every byte was verified");
        }
        return new LogCheckpointFile(context.partition(), start, start, start, 0, 0);
    }

    private void checkJournal(Optional<String> notReplayed) throws IOException {
        if (checkpoint.dependsOnJournal() && notReplayed.isPresent()) {
            throw new IOException(
                    context.directory()
                            + " was not closed, so its last records may only be in the journal, and "
                            + notReplayed.get());
        }
        for (LossSuspicion each : LossSuspicion.values()) {
            if (each.isAmong(names)) {
                note(each);
            }
        }
    }

    private void note(LossSuspicion suspicion) {
        suspicions.add(suspicion);
        notes.add(suspicion.meaning());
    }

    private List<Long> segmentBases() {
        return SegmentContext.offsetsOf(names, SegmentContext.LOG_SUFFIX);
    }

    // Segments

    private void openSegments(List<Long> bases) throws IOException {
        for (int i = 0; i < bases.size(); i++) {
            long base = bases.get(i);
            if (!segments.isEmpty() && base != endOffset) {
                if (base < endOffset) {
                    ignoreSegment(
                            base,
                            "it overlaps the segment before it, which ends at offset " + endOffset);
                    continue;
                }
                if (endOffset >= knownEndOffset) {
                    deleteSegments(bases.subList(i, bases.size()));
                    break;
                }
                damaged(
                        Kind.LOST,
                        endOffset,
                        base,
                        "the segment before " + context.file(base, ".log") + " is too short");
            } else if (segments.isEmpty() && base > checkpoint.logStartOffset()) {
                damaged(
                        Kind.LOST,
                        checkpoint.logStartOffset(),
                        base,
                        "the first segment begins at " + base);
            }
            Optional<Long> next =
                    i + 1 < bases.size() ? Optional.of(bases.get(i + 1)) : Optional.empty();
            Optional<SegmentSummary> trusted = trustedSummary(base);
            if (trusted.isPresent()) {
                open(base, trusted.get());
                trustedEndOffset = endOffset;
            } else if (scan(base, next)) {
                deleteSegments(bases.subList(i + 1, bases.size()));
                break;
            }
        }
        if (segments.isEmpty()) {
            Segment first = Segment.create(context, checkpoint.logStartOffset());
            first.abandon(); // the last segment is reopened later
            segments.add(first);
            endOffset = first.endOffset();
        }
        if (endOffset < knownEndOffset
                && damage.stream().allMatch(range -> range.endOffset() < knownEndOffset)) {
            damaged(Kind.LOST, endOffset, knownEndOffset, "the log ends at " + endOffset);
        }
    }

    /**
     * Deletes segments below the log start. They remain if a crash happens after the log start was
     * moved and before they were deleted. First makes a producer snapshot durable, because the
     * deleted entries can no longer provide that state.
     */
    private void deleteBelowLogStart(ProducerStates producers) throws IOException {
        if (!damage.isEmpty() || !liesBelowLogStart(segments.get(0))) {
            return;
        }
        ProducerSnapshot snapshot =
                new ProducerSnapshot(
                        files(), context.file(endOffset, ProducerSnapshot.SUFFIX), endOffset);
        snapshot.write(producers);
        snapshot.force();
        files().syncDirectory(context.directory());
        while (liesBelowLogStart(segments.get(0))) {
            Segment left = segments.remove(0);
            left.delete();
            notes.add("deleted " + left.path().getFileName() + ", which lies below the log start");
        }
    }

    private boolean liesBelowLogStart(Segment segment) {
        return segments.size() > 1 && segment.endOffset() <= checkpoint.logStartOffset();
    }

    /**
     * Returns the summary of a segment that was closed and completely forced. Returns empty if the
     * segment must be scanned.
     */
    private Optional<SegmentSummary> trustedSummary(long base) throws IOException {
        if (!segments.isEmpty() && trustedEndOffset != base) {
            // Once a segment was scanned, all later ones are scanned too. So the leader epochs of
            // trusted and of scanned segments meet at one boundary.
            return Optional.empty();
        }
        return Segment.readSummary(context, base)
                .filter(summary -> summary.endOffset() <= checkpoint.recoveryPoint());
    }

    private void open(long base, SegmentSummary summary) {
        segments.add(Segment.closed(context, base, summary));
        endOffset = summary.endOffset();
        if (summary.entries() > 0) {
            lastEpoch = summary.lastEpoch();
        }
    }

    /**
     * Scans a segment. Returns true if its tail was torn and has been truncated. The segments after
     * it must then be deleted.
     */
    private boolean scan(long base, Optional<Long> nextBase) throws IOException {
        SegmentScan scan =
                SegmentScan.run(
                        context,
                        scannedEpochs,
                        base,
                        lastEpoch,
                        checkpoint.recoveryPoint(),
                        fsyncedEnd.offset(),
                        Math.max(knownEndOffset, committedEndOffset()));
        if (flush == FlushPolicy.COMMIT && scan.unforcedPosition().isPresent()) {
            writeAgain(scan.path(), scan.unforcedPosition().getAsLong(), scan.readableBytes());
        }
        bytesScanned += scan.bytesVerified();
        damage.addAll(scan.damage());
        open(base, scan.summary());
        scanned.add(segments.get(segments.size() - 1));
        if (scan.damage().isEmpty()) {
            verified.add(segments.get(segments.size() - 1));
        }
        if (scan.badTail().isEmpty()) {
            return false;
        }
        BadTail tail = scan.badTail().get();
        String where = scan.path() + ", byte " + tail.position() + ": " + tail.problem();
        if (endOffset < knownEndOffset || tail.isUnreadable()) {
            long end = nextBase.orElse(Math.max(knownEndOffset, endOffset + 1));
            damaged(Kind.CORRUPT, endOffset, end, where);
            endOffset = nextBase.orElse(endOffset);
            return false;
        }
        if (!tail.runsPastTheEnd()) {
            markTailSuspect();
        }
        if (tail.holdsEntries() || endOffset < committedEndOffset()) {
            saveTornTail(scan, tail);
        }
        truncateTail(scan, tail);
        notes.add("removed " + tail.bytes() + " bytes of a torn tail: " + where);
        return true;
    }

    /** Returns how much of a segment's entries must be read again before their headers count. */
    private Depth depthOf(Segment segment) {
        return verified.contains(segment) ? Depth.HEADERS : Depth.WHOLE;
    }

    /**
     * Writes the same bytes again, so that the next fsync covers them. After a failed fsync, Linux
     * keeps the pages readable but never writes them (P18). A crash during this changes no byte.
     */
    private void writeAgain(Path path, long from, long end) throws IOException {
        ByteBuffer buffer =
                ByteBuffer.allocate((int) Math.min(REWRITE_BYTES, Math.max(0, end - from)));
        try (var file = files().open(path, FileSystem.OpenMode.READ_WRITE)) {
            for (long position = from; position < end; position += buffer.capacity()) {
                file.read(
                        position,
                        buffer.clear().limit((int) Math.min(buffer.capacity(), end - position)));
                file.write(position, buffer.flip());
            }
        }
    }

    /**
     * Notes that the bytes to be removed may have been acknowledged. Call this before removing
     * them: after a crash, the next recovery would find a log that looks whole.
     */
    private void markTailSuspect() throws IOException {
        if (journal.ofNode() && flush == FlushPolicy.COMMIT && !cutMayHaveBeenAcknowledged) {
            LossSuspicion.TAIL_TRUNCATED.mark(files(), context.directory());
        }
        cutMayHaveBeenAcknowledged = true;
    }

    /** Copies a torn tail to the file {@code torn-tail}, so that an operator can examine it. */
    private void saveTornTail(SegmentScan scan, BadTail tail) throws IOException {
        Path copy = context.directory().resolve("torn-tail");
        BackgroundDiskBudget room = tail.bytes() <= SMALL_TAIL_BYTES ? bytes -> {} : context.room();
        try {
            new FileRange(files(), scan.path(), tail.position(), tail.position() + tail.bytes())
                    .saveAs(copy, room);
            notes.add("kept the torn tail in " + copy);
        } catch (DiskFullException e) {
            notes.add("found no room to keep the torn tail");
        }
    }

    /**
     * Returns the offset below which records were committed, and so durable. This can be above
     * {@link #knownEndOffset}: a round of fsync notes only the end of the round before it, and a
     * round of the journal notes nothing.
     */
    private long committedEndOffset() {
        return flush == FlushPolicy.COMMIT ? fsyncedEnd.highWatermark() : 0;
    }

    /** Returns whether the log of a node was in use, and no file says where it ended. */
    private boolean hasLostItsClaims() {
        if (!journal.ofNode()
                || hasCheckpoint
                || fsyncedEnd.offset() > 0
                || fsyncedEnd.highWatermark() > 0
                || segmentBases().isEmpty()) {
            return false;
        }
        // An interrupted creation leaves only an empty segment.
        return endOffset > 0
                || Stream.of(
                                LogCheckpointFile.FILE_NAME,
                                FsyncedEnd.FILE_NAME,
                                LeaderEpochs.FILE_NAME)
                        .map(context.directory()::resolve)
                        .anyMatch(names::contains);
    }

    /**
     * Marks the log as suspect if it may end below its committed records. It does not count as
     * damaged, so that the replica with the most records is elected if all have lost some (P17).
     */
    private void checkCommittedEnd(boolean isUnknown) throws IOException {
        if (damage.isEmpty() && (isUnknown || endOffset < committedEndOffset())) {
            if (journal.ofNode()) {
                LossSuspicion.END_LOST.mark(files(), context.directory());
            }
            note(LossSuspicion.END_LOST);
        }
    }

    private void truncateTail(SegmentScan scan, BadTail tail) throws IOException {
        bytesCut += tail.bytes();
        try (var file = files().open(scan.path(), FileSystem.OpenMode.READ_WRITE)) {
            file.truncate(tail.position());
            file.force();
        }
    }

    /**
     * Deletes segments that follow a torn tail or do not continue the log. Nothing in them is known
     * to have been durable (P20).
     */
    private void deleteSegments(List<Long> bases) throws IOException {
        for (int i = bases.size() - 1; i >= 0; i--) {
            Path file = context.file(bases.get(i), SegmentContext.LOG_SUFFIX);
            long bytes = files().size(file);
            bytesCut += bytes;
            if (bytes > 0) {
                markTailSuspect();
            }
            notes.add(
                    "deleted "
                            + file.getFileName()
                            + " ("
                            + bytes
                            + " bytes), which does not continue the log");
            Segment.closed(context, bases.get(i), SegmentSummary.EMPTY).delete();
        }
    }

    private void ignoreSegment(long base, String why) {
        Path file = context.file(base, SegmentContext.LOG_SUFFIX);
        damage.add(new DamagedRange(Kind.CORRUPT, base, base, file + " is ignored: " + why));
    }

    private void damaged(Kind kind, long from, long end, String where) {
        damage.add(new DamagedRange(kind, from, end, where));
    }

    // Epochs

    /**
     * Reads the leader epochs and compares them with the entries. Rebuilds them if they differ,
     * because the file is only a cache (P20).
     */
    private LeaderEpochs recoverEpochs() throws IOException {
        LeaderEpochs epochs =
                LeaderEpochs.read(files(), context.directory())
                        .orElseGet(() -> LeaderEpochs.none(files(), context.directory()));

        epochs.truncateFromEnd(trustedEndOffset);
        if (!LeaderEpochVerifier.holds(epochs, trustedSegments())) {
            epochs.truncateFromEnd(0);
            scanEpochs(epochs);
            // Moving the log start does not write the file, so an emptied log has old epochs there.
            if (!trustedSegments().isEmpty()) {
                notes.add("rebuilt leader-epochs, which did not agree with the entries");
            }
        }
        scannedEpochs.startOffsets().forEach(epochs::found);

        return epochs;
    }

    private List<Segment> trustedSegments() {
        return segments.stream()
                .filter(segment -> !segment.isEmpty() && segment.endOffset() <= trustedEndOffset)
                .toList();
    }

    private void scanEpochs(LeaderEpochs epochs) throws IOException {
        for (Segment segment : trustedSegments()) {
            long[] previousEnd = {segment.baseOffset()}; // start of the next epoch: see SegmentScan
            SegmentEntries.visit(
                    segment,
                    Depth.WHOLE,
                    segment.baseOffset(),
                    Long.MAX_VALUE,
                    (buffer, at) -> {
                        epochs.found(RecordBatchLayout.leaderEpoch(buffer, at), previousEnd[0]);
                        previousEnd[0] = RecordBatchLayout.endOffset(buffer, at);
                    },
                    SegmentEntries.addingTo(damage));
        }
    }

    // Indexes, fsync and report

    /**
     * Rewrites missing or torn indexes of closed segments. Otherwise readers would rebuild them
     * from the log again and again. Not for a damaged log, because an index ends where the damage
     * begins.
     */
    private void restoreIndexes(Segment active) throws IOException {
        for (Segment segment : segments) {
            if (segment == active) {
                continue;
            }
            if (!(scanned.contains(segment) ? segment.hasIndexes() : segment.seemsIndexed())) {
                segment.writeIndexes(depthOf(segment));
            } else if (scanned.contains(segment)) {
                segment.forceIndexes();
            }
        }
    }

    /**
     * Forces everything that was scanned, because it may only be in the page cache. Segments below
     * the recovery point were forced before that was written, and the leader epochs were forced
     * with their file. Indexes and producer snapshots need no fsync here, because they can be
     * rebuilt.
     */
    private void makeDurable(Segment active, OptionalLong cleanEndOffset) throws IOException {
        // Without indexes or a clean stop, the process may have died before the fsync of a
        // truncation.
        boolean wasClosed =
                neededNoRepair()
                        && (!scanned.contains(active)
                                || cleanEndOffset.equals(OptionalLong.of(endOffset)));
        for (Segment segment : segments) {
            if (segment.endOffset() > checkpoint.recoveryPoint()
                    || (segment == active && !wasClosed)) {
                segment.acquire();
                try {
                    segment.force();
                } finally {
                    segment.release();
                }
            }
        }
        // Always, because a log looks the same if the process died while it was deleting segments.
        // Those must not come back after a power failure.
        files().syncDirectory(context.directory());
    }

    private boolean neededNoRepair() {
        return hasCheckpoint && notes.isEmpty() && damage.isEmpty();
    }

    /**
     * Stores that the log is durable up to its end. A log that keeps its journal key continues like
     * one in use, so its checkpoint waits until it rests.
     */
    private void storeClaims(Segment active, LeaderEpochs epochs) throws IOException {
        boolean hasGrown = endOffset > checkpoint.recoveryPoint();
        boolean keepsKey =
                neededNoRepair()
                        && flush == FlushPolicy.COMMIT
                        && checkpoint.dependsOnJournal()
                        && checkpoint.recoveryPoint() >= active.baseOffset()
                        && journal.keepKey().test(checkpoint.journalKey());
        if (!keepsKey || !hasGrown) {
            epochs.persistChanges();
        }
        if (!keepsKey) {
            writeCheckpoint();
        }
        if (!names.contains(context.directory().resolve(FsyncedEnd.FILE_NAME))) {
            fsyncedEnd.open(); // tells a later replay that this log once had a checkpoint
        }
        if (damage.isEmpty() && hasGrown) {
            fsyncedEnd.raise(endOffset);
        }
    }

    private void writeCheckpoint() throws IOException {
        LogCheckpointFile next =
                new LogCheckpointFile(
                        context.partition(),
                        damage.isEmpty() ? endOffset : checkpoint.recoveryPoint(),
                        checkpoint.logStartOffset(),
                        Math.min(checkpoint.highWatermark(), endOffset),
                        checkpoint.tombstoneHorizon(),
                        Math.min(checkpoint.compactedEndOffset(), endOffset),
                        LogCheckpointFile.NO_JOURNAL_KEY,
                        endOffset < checkpoint.compactedEndOffset()
                                ? TombstoneAges.UNKNOWN
                                : checkpoint.tombstoneAges());
        if (!hasCheckpoint || !next.equals(checkpoint)) {
            next.write(files(), context.directory());
            checkpoint = next;
        }
    }

    private RecoveryReport report(LeaderEpochs epochs) {
        return new RecoveryReport(
                context.partition(),
                outcome(),
                checkpoint.logStartOffset(),
                endOffset,
                endOffset == segments.get(0).baseOffset() ? OptionalInt.empty() : epochs.latest(),
                knownEndOffset,
                bytesCut,
                bytesScanned,
                List.copyOf(damage),
                List.copyOf(notes),
                LossSuspicion.ofLosses().stream().anyMatch(suspicions::contains));
    }

    private Outcome outcome() {
        if (damage.stream().anyMatch(range -> range.kind() == Kind.CORRUPT)) {
            return Outcome.CORRUPT;
        }
        if (!damage.isEmpty()) {
            return Outcome.LOST;
        }
        if (!suspicions.isEmpty()) {
            return Outcome.SUSPECT;
        }
        if (bytesCut == 0) {
            return Outcome.CLEAN;
        }
        return flush == FlushPolicy.COMMIT && cutMayHaveBeenAcknowledged
                ? Outcome.SUSPECT
                : Outcome.CUT;
    }

    private FileSystem files() {
        return context.files();
    }
}
