// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Scan of one segment from front to back. Verifies every byte, because only the checksum of the
 * body covers the last offset and the times that the summary takes from an entry. Checks that
 * offsets and epochs continue those before. Steps over damage if a valid entry follows it, and
 * stops at damage otherwise. Also stops at a sector that a power failure has left unwritten (P17).
 * Changes nothing.
 */
final class SegmentScan {
    private static final int SECTOR_BYTES = 512;

    private final SegmentContext context;
    private final LeaderEpochs epochs;
    private final Path path;
    private final long fsyncedEndOffset;
    private final long tearableOffset;
    private final List<DamagedRange> damage = new ArrayList<>();

    private SegmentSummary summary;
    private BadTail badTail;
    private long expectedOffset;
    private int lastEpoch;
    private long bytesVerified;
    private long readableBytes = Long.MAX_VALUE;
    private OptionalLong unforcedPosition = OptionalLong.empty();

    /**
     * Bytes at the end of the file that do not begin with a valid entry.
     *
     * @param bytes number of bytes from the end of the last valid entry to the end of the file
     * @param runsPastTheEnd whether the file ends inside the entry, which was then never written
     *     completely and so never acknowledged
     * @param holdsEntries whether valid entries follow the bad one
     * @param isUnreadable whether the disk has failed to return some of them. They may be intact
     */
    record BadTail(
            long position,
            long bytes,
            String problem,
            boolean runsPastTheEnd,
            boolean holdsEntries,
            boolean isUnreadable) {}

    /**
     * Scans the segment at {@code baseOffset}.
     *
     * @param epochs receives each leader epoch that is found
     * @param lastEpoch leader epoch of the entry before this segment; -1 if there is none
     * @param fsyncedEndOffset offset below which an fsync is known to have succeeded
     * @param tearableOffset offset from which no entry is known to have been durable
     * @throws NewerFormatException if an intact entry has a format that this version cannot read
     */
    static SegmentScan run(
            SegmentContext context,
            LeaderEpochs epochs,
            long baseOffset,
            int lastEpoch,
            long recoveryPoint,
            long fsyncedEndOffset,
            long tearableOffset)
            throws IOException {
        SegmentScan scan =
                new SegmentScan(
                        context, epochs, baseOffset, lastEpoch, fsyncedEndOffset, tearableOffset);
        try (LogFile file = context.files().open(scan.path, OpenMode.READ)) {
            scan.scan(file, file.size(), recoveryPoint);
        }
        return scan;
    }

    private SegmentScan(
            SegmentContext context,
            LeaderEpochs epochs,
            long baseOffset,
            int lastEpoch,
            long fsyncedEndOffset,
            long tearableOffset) {
        this.fsyncedEndOffset = fsyncedEndOffset;
        this.tearableOffset = tearableOffset;
        this.context = context;
        this.epochs = epochs;
        this.path = context.file(baseOffset, SegmentContext.LOG_SUFFIX);
        this.summary = SegmentSummary.empty(baseOffset);
        this.expectedOffset = baseOffset;
        this.lastEpoch = lastEpoch;
    }

    private void scan(LogFile file, long size, long recoveryPoint) throws IOException {
        EntryScanner scanner = new EntryScanner(file, context.partition(), Depth.WHOLE, 0, size);
        while (!scanner.atEnd()) {
            EntryCheck check = scanner.next();
            if (check == EntryCheck.VALID && continues(scanner)) {
                take(scanner, recoveryPoint);
                continue;
            }
            if (check == EntryCheck.NEWER_FORMAT) {
                throw new NewerFormatException(path, scanner.position());
            }
            long bad = scanner.position();
            Optional<Long> next = scanner.findValidEntry(expectedOffset, Math.max(lastEpoch, 0));
            Optional<IOException> unreadable = scanner.unreadableBelow(next.orElse(size));
            String problem = unreadable.map(IOException::getMessage).orElse(check.name());
            if (unreadable.isPresent()) {
                readableBytes = Math.min(readableBytes, bad);
            }
            if (next.isEmpty()
                    || (unreadable.isEmpty()
                            && expectedOffset >= tearableOffset
                            && hasUnwrittenSector(file, bad, next.get()))) {
                badTail =
                        new BadTail(
                                bad,
                                size - bad,
                                problem,
                                check == EntryCheck.INCOMPLETE,
                                next.isPresent(),
                                unreadable.isPresent());
                return;
            }
            damage.add(
                    new DamagedRange(
                            DamagedRange.Kind.CORRUPT,
                            expectedOffset,
                            RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at()),
                            path + ", bytes " + bad + " to " + next.get() + ": " + problem));
            expectedOffset = RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at());
            scanner = new EntryScanner(file, context.partition(), Depth.WHOLE, next.get(), size);
        }
    }

    /**
     * Returns whether bad bytes have zeros from the start of an append or a sector to the end of
     * that sector. A power failure leaves that, and a changed bit does not.
     */
    private static boolean hasUnwrittenSector(LogFile file, long from, long end)
            throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(SECTOR_BYTES);
        ByteBuffer sector = ByteBuffer.allocate(SECTOR_BYTES);
        for (long at = from; at < end; at += sector.limit()) {
            file.read(at, sector.clear().limit(SECTOR_BYTES - (int) (at % SECTOR_BYTES)));
            if (sector.flip().equals(zeros.limit(sector.limit()))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the entry continues the log. An intact entry with a lower offset or epoch
     * than the one before did not get there by an append.
     */
    private boolean continues(EntryScanner scanner) {
        return RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at()) >= expectedOffset
                && RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at()) >= lastEpoch;
    }

    private void take(EntryScanner scanner, long recoveryPoint) {
        // The epoch begins where the entry before it ends. Its own first entry may begin later,
        // because compaction can remove the first entries of an epoch, but never the last one.
        epochs.found(RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at()), expectedOffset);
        summary =
                summary.plus(
                        scanner.buffer(),
                        scanner.at(),
                        scanner.nextPosition(),
                        context.timestampType().maxTimestampMs(scanner.buffer(), scanner.at()));
        expectedOffset = summary.endOffset();
        lastEpoch = summary.lastEpoch();
        if (expectedOffset > recoveryPoint) {
            bytesVerified += scanner.nextPosition() - scanner.position();
            if (unforcedPosition.isEmpty() && expectedOffset > fsyncedEndOffset) {
                unforcedPosition = OptionalLong.of(scanner.position());
            }
        }
    }

    /** Returns the summary of all valid entries, including those after damage. */
    SegmentSummary summary() {
        return summary;
    }

    /** Returns the damage that valid entries follow. */
    List<DamagedRange> damage() {
        return damage;
    }

    /** Returns the position of the first valid entry that no fsync is known to have covered. */
    OptionalLong unforcedPosition() {
        return unforcedPosition;
    }

    /** Returns the end of the entries before the first one that the disk could not return. */
    long readableBytes() {
        return Math.min(readableBytes, summary.logBytes());
    }

    Optional<BadTail> badTail() {
        return Optional.ofNullable(badTail);
    }

    int lastEpoch() {
        return lastEpoch;
    }

    /** Returns the size of the valid entries above the recovery point. */
    long bytesVerified() {
        return bytesVerified;
    }

    Path path() {
        return path;
    }
}
