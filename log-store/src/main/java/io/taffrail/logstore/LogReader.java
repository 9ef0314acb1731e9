// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.LogReadResult.Damaged;
import io.taffrail.logstore.LogReadResult.OutOfRange;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentSearch;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.IdempotencyIds;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Finds entries by offset. Takes no lock: it reads the current list of segments, and starts again
 * if a segment has left the log meanwhile. Reports damage to the log, which then no longer serves
 * the damaged offsets. Thread-safe.
 *
 * <p>For example, a read of offset 150 picks segment 100 from the list, and compaction replaces
 * that segment. If the read has already acquired it, the old file stays readable until the slice is
 * closed. If not, acquiring fails, and the read waits for the change to end and uses the new list.
 * A truncation changes a file in place, so what looks like damage is not reported if the segment's
 * generation has changed during the search.
 */
final class LogReader {
    /**
     * Buffer that all logs reuse for verification. Scrubbing alone would allocate 4 MiB a second.
     */
    private static final AtomicReference<ByteBuffer> SPARE = new AtomicReference<>();

    private static final int MAX_SPARE_BYTES = 1 << 20;

    private final PartitionLog log;
    private final SegmentContext context;
    private final OpenLogSlices slices;

    LogReader(PartitionLog log, SegmentContext context, OpenLogSlices slices) {
        this.log = log;
        this.context = context;
        this.slices = slices;
    }

    LogReadResult read(long fromOffset, long endOffset, int maxBytes) throws IOException {
        return read(fromOffset, endOffset, maxBytes, log.logStartOffset());
    }

    /**
     * Returns the base offset of the entry that holds the log start, because a replica copies that
     * entry whole.
     *
     * @throws DamagedFileException if that entry is damaged. The log start itself would be a wrong
     *     answer: a replica that began there could not append the entry, whichever broker sent it.
     */
    long firstReadableOffset() throws IOException {
        long logStartOffset = log.logStartOffset();
        LogReadResult first = read(logStartOffset, Long.MAX_VALUE, 0);
        if (first instanceof Damaged damaged) {
            throw new DamagedFileException(context.directory(), damaged.damage().toString());
        }
        if (first instanceof LogSlice slice && slice.bytes() > 0) {
            try (slice) {
                ByteBuffer header = ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES);
                slice.read(0, header);
                return Math.min(logStartOffset, RecordBatchLayout.baseOffset(header, 0));
            }
        }
        return logStartOffset;
    }

    /**
     * Returns the epoch that the entry before {@code endOffset} has from a mirror's source (M3).
     */
    OptionalInt sourceEpochBefore(long endOffset) throws IOException {
        LogReadResult last =
                endOffset > log.logStartOffset()
                        ? readVerified(endOffset - 1, endOffset, 0)
                        : LogSlice.empty(endOffset);
        if (last instanceof Damaged damaged) {
            throw new DamagedFileException(context.directory(), damaged.damage().toString());
        }
        if (last instanceof LogSlice slice && slice.bytes() > 0) {
            try (slice) {
                ByteBuffer header = ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES);
                slice.read(0, header);
                int stored = RecordBatchLayout.producerEpoch(header, 0);
                long id = RecordBatchLayout.producerId(header, 0);
                if ((id == 0 || IdempotencyIds.isKey(id)) && stored > 0) {
                    return OptionalInt.of(stored - 1);
                }
            }
        }
        return OptionalInt.empty();
    }

    private LogReadResult read(long fromOffset, long endOffset, int maxBytes, long firstOffset)
            throws IOException {
        while (true) {
            long logEndOffset = log.logEndOffset();
            if (fromOffset < firstOffset) {
                return new OutOfRange(log.logStartOffset(), logEndOffset);
            }
            long end = Math.min(endOffset, logEndOffset);
            for (DamagedRange range : log.damage()) {
                if (range.fromOffset() <= fromOffset && fromOffset < range.endOffset()) {
                    return new Damaged(range);
                }
                if (range.fromOffset() > fromOffset) {
                    end = Math.min(end, range.fromOffset());
                }
            }
            // This comes after the damage, because lost records can lie above the log end.
            if (fromOffset > logEndOffset) {
                return new OutOfRange(log.logStartOffset(), logEndOffset);
            }
            Optional<LogReadResult> result = find(fromOffset, end, maxBytes);
            if (result.isPresent()) {
                return result.get();
            }
            log.awaitChange();
        }
    }

    /**
     * Returns the entries or the damage found at {@code fromOffset}. Returns empty if a segment has
     * left the log since the list was read.
     */
    private Optional<LogReadResult> find(long fromOffset, long endOffset, int maxBytes)
            throws IOException {
        List<Segment> segments = log.segments();
        for (int i = indexOf(segments, fromOffset); i < segments.size(); i++) {
            Segment segment = segments.get(i);
            if (fromOffset >= endOffset || segment.baseOffset() >= endOffset) {
                break;
            }
            if (!acquire(segment)) {
                return Optional.empty();
            }
            boolean handedOver = false;
            int generation = segment.generation();
            try {
                Optional<SegmentSearch.Run> run =
                        segment.search().find(fromOffset, endOffset, maxBytes);
                if (run.isPresent()) {
                    LogSlice slice = new LogSlice(slices, segment, generation, run.get());
                    slices.add(slice);
                    handedOver = true;
                    return Optional.of(slice);
                }
            } catch (DamagedEntryException e) {
                if (segment.generation() != generation) {
                    return Optional.empty(); // the segment was truncated during the search
                }
                return Optional.of(new Damaged(damageAt(segment, e, fromOffset)));
            } finally {
                if (!handedOver) {
                    segment.release();
                }
            }
        }
        return Optional.of(LogSlice.empty(fromOffset));
    }

    /** Acquires a segment for a read. Reports a missing file as damage, and still throws. */
    boolean acquire(Segment segment) throws IOException {
        try {
            return segment.acquire();
        } catch (NoSuchFileException e) {
            log.foundDamage(
                    new DamagedRange(
                            DamagedRange.Kind.LOST,
                            segment.baseOffset(),
                            segment.endOffset(),
                            segment.path() + " is missing"));
            throw e;
        }
    }

    /**
     * Returns the index of the last segment that begins at or below {@code offset}, or 0 if there
     * is none.
     */
    static int indexOf(List<Segment> segments, long offset) {
        int low = 0;
        int high = segments.size();
        while (high - low > 1) {
            int middle = (low + high) >>> 1;
            if (segments.get(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle;
            }
        }
        return low;
    }

    LogReadResult readVerified(long fromOffset, long endOffset, int maxBytes) throws IOException {
        long firstOffset = log.logStartOffset();
        if (fromOffset < firstOffset) {
            firstOffset = firstReadableOffset();
        }
        int knownDamage = log.damage().size();
        LogReadResult result = read(fromOffset, endOffset, maxBytes, firstOffset);
        if (!(result instanceof LogSlice slice)) {
            return result;
        }
        ByteBuffer bytes = takeBuffer(slice.bytes());
        try {
            slice.read(0, bytes);
        } catch (IOException e) {
            slice.close();
            if (log.damage().size() > knownDamage) {
                return readVerified(fromOffset, endOffset, maxBytes); // ends before the new damage
            }
            throw e;
        }
        LogReadResult verified = verified(slice, bytes.flip(), fromOffset);
        if (bytes.capacity() <= MAX_SPARE_BYTES) {
            SPARE.set(bytes);
        }
        return verified;
    }

    private static ByteBuffer takeBuffer(int bytes) {
        ByteBuffer spare = SPARE.getAndSet(null);
        return spare != null && spare.capacity() >= bytes
                ? spare.clear().limit(bytes)
                : ByteBuffer.allocate(bytes);
    }

    /** Returns the slice with these bytes, or its part before the first damage, or that damage. */
    private LogReadResult verified(LogSlice slice, ByteBuffer bytes, long fromOffset)
            throws IOException {
        long expected = fromOffset;
        for (int at = 0; at < bytes.limit(); at += RecordBatchLayout.entryBytes(bytes, at)) {
            EntryCheck check =
                    EntryCheck.check(
                            bytes,
                            at,
                            bytes.limit(),
                            context.partition().topicId(),
                            context.partition().partition());
            if (check != EntryCheck.VALID) {
                try (slice) {
                    DamagedRange damage = damageAt(slice, at, expected, check);
                    return at == 0 ? new Damaged(damage) : slice.prefix(at, expected);
                }
            }
            expected = RecordBatchLayout.endOffset(bytes, at);
        }
        return slice;
    }

    /** Verifies a slice in its file. Returns whether it is damaged, and reports that. */
    boolean findsDamage(LogSlice slice) throws IOException {
        Segment segment = slice.segment();
        EntryScanner scanner =
                segment.scan(Depth.WHOLE, slice.position(), slice.position() + slice.bytes());
        while (!scanner.atEnd()) {
            EntryCheck check = scanner.next();
            if (slice.isOutdated()) {
                return false;
            }
            if (check != EntryCheck.VALID) {
                long offset = segment.search().offsetBeforeDamage(scanner.position());
                damageAt(
                        segment,
                        new DamagedEntryException(
                                segment.path(), scanner.position(), offset, check),
                        offset);
                return true;
            }
        }
        return false;
    }

    private DamagedRange damageAt(LogSlice slice, int at, long expected, EntryCheck check)
            throws IOException {
        DamagedEntryException damage =
                new DamagedEntryException(
                        slice.segment().path(), slice.position() + at, expected, check);
        return damageAt(slice.segment(), damage, expected);
    }

    /**
     * Reports and returns the damaged offsets: from the last intact entry to the next one, or to
     * the end of the segment.
     */
    private DamagedRange damageAt(Segment segment, DamagedEntryException damage, long fromOffset)
            throws IOException {
        long logBytes = segment.summary().logBytes();
        EntryScanner scanner = segment.scan(Depth.WHOLE, damage.position(), logBytes);
        scanner.next();
        // A scan that began at the damage knows only the segment's first offset.
        long from =
                damage.expectedOffset() > segment.baseOffset()
                        ? damage.expectedOffset()
                        : segment.search().offsetBeforeDamage(damage.position());
        Optional<Long> next = scanner.findValidEntry(from, 0);
        var readError = scanner.unreadableBelow(next.orElse(logBytes));
        String cause = "";
        if (readError.isPresent()) {
            cause = ", because the disk cannot read it: " + readError.get().getMessage();
        }
        long end =
                next.isPresent()
                        ? RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at())
                        : segment.endOffset();
        DamagedRange range =
                new DamagedRange(
                        DamagedRange.Kind.CORRUPT,
                        Math.min(from, fromOffset),
                        Math.max(end, fromOffset + 1),
                        damage.getMessage() + cause);
        log.foundDamage(range);
        return range;
    }

    /** Reports damage that a change has met. */
    void foundDamage(DamagedEntryException met) throws IOException {
        for (Segment segment : log.segments()) {
            if (segment.path().equals(met.file()) && segment.acquire()) {
                try {
                    damageAt(segment, met, Math.max(met.expectedOffset(), segment.baseOffset()));
                } finally {
                    segment.release();
                }
            }
        }
    }
}
