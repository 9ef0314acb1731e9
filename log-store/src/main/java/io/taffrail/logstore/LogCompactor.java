// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.compaction.OffsetMap;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.EntryRewriter;
import io.taffrail.model.batch.Markers;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Compaction of one log, which keeps the last record of each key (P22). A pass reads the closed
 * segments below the stable offset that no pass has read yet, and notes the latest offset of each
 * key. Then it rewrites these and all earlier segments without the superseded records, and merges
 * small neighbours. The log takes appends and reads meanwhile. Only one pass may run on a log at a
 * time.
 *
 * <p>Some entries stay even if none of their records does:
 *
 * <ul>
 *   <li>the last entry of each rewritten file, so that the next segment continues it;
 *   <li>the last entry of each leader epoch, so that the epoch keeps its end;
 *   <li>the last entry of each producer among those that the pass covers, so that the producer's
 *       retries are recognised (P23). A later entry above the high watermark cannot replace it,
 *       because that entry may still be truncated.
 * </ul>
 *
 * <p>Aborted records are removed and supersede nothing. A marker stays while a pass finds any entry
 * of its transaction, because a new replica may copy that entry before the pass removes it. Later
 * passes treat it as a tombstone (T13).
 */
public final class LogCompactor {
    private final PartitionLog log;
    private final CompactableLog compactable;
    private final SegmentContext context;
    private final int mapBytes;
    private final EntryRewriter rewriter;

    /**
     * Result of one pass.
     *
     * @param compactedEndOffset offset below which every entry has been through a pass
     */
    public record Result(
            long bytesRead, long bytesWritten, long tombstonesDropped, long compactedEndOffset) {}

    /** State of the pass in progress, shared by its steps. */
    private static final class Pass {
        private final long nowMs;
        private final long generation; // of the log at the start
        private final LongSupplier tombstoneEnd;
        private final long tombstoneEndOffset; // at the start

        /** Transactions of which an entry was found, and whose markers have not come yet. */
        private final Set<TransactionId> unmarked = new HashSet<>();

        private AbortedRanges aborted;
        private OffsetMap latest;
        private ProducerStates producers; // as of the next entry
        private long mappedEndOffset;
        private long bytesRead;
        private long bytesWritten;
        private long recordsDropped;
        private long tombstonesDropped;
        private long highestTombstoneDropped = -1;
        private long highestMarkerDropped = -1;
        private long youngUntilMs = Long.MAX_VALUE;
        private long heldOffset = Long.MAX_VALUE;

        private Pass(long nowMs, long generation, LongSupplier tombstoneEnd) {
            this.generation = generation;
            this.nowMs = nowMs;
            this.tombstoneEnd = tombstoneEnd;
            this.tombstoneEndOffset = tombstoneEnd.getAsLong();
        }
    }

    /**
     * Creates a compactor that uses up to {@code mapBytes} of memory for keys. A log with more keys
     * needs more passes.
     */
    public LogCompactor(PartitionLog log, int mapBytes) {
        this.log = log;
        this.compactable = log.compactable();
        this.context = log.context();
        this.mapBytes = mapBytes;
        this.rewriter =
                new EntryRewriter(
                        context.partition().topicId(),
                        context.partition().partition(),
                        log.config().batchLimits().maxDecompressedBytes());
    }

    /**
     * Runs one pass.
     *
     * @param tombstoneEndOffset offset from which all tombstones stay, however old they are,
     *     because not every assigned replica has acknowledged and compacted them (P22)
     * @throws DamagedEntryException if the pass meets a damaged entry; segments that were replaced
     *     before that stay replaced
     */
    public Result run(long nowMs, long tombstoneEndOffset) throws IOException {
        return run(nowMs, () -> tombstoneEndOffset);
    }

    /**
     * Runs one pass, during which a replica may subscribe and so lower the offset from which
     * tombstones stay. The pass ends early if that replica may need a marker that it would remove,
     * or if the log is truncated.
     */
    public Result run(long nowMs, LongSupplier tombstoneEnd) throws IOException {
        Pass pass = new Pass(nowMs, log.generation(), tombstoneEnd);
        try {
            AbortIndex.reading(
                    () -> {
                        compact(pass);
                        return null;
                    });
        } catch (IOException e) {
            if (pass.generation == log.generation()) {
                throw e;
            }
            // A truncation has changed the files under the pass, so this is no damage.
            deleteRewritten();
        }
        return new Result(
                pass.bytesRead,
                pass.bytesWritten,
                pass.tombstonesDropped,
                log.compactedEndOffset());
    }

    private void compact(Pass pass) throws IOException {
        CompactionNeed.Input input = log.compactionNeed().input();
        List<Segment> segments = oldEnough(input, pass);
        if (!segments.isEmpty()) {
            pass.aborted = log.visibility(log.highWatermark()).aborted();
            noteLatestOffsets(segments, pass);
            if (!rewriteAll(groups(segments, pass.mappedEndOffset), pass)) {
                return;
            }
            compactable.compactedTo(pass.mappedEndOffset, pass.generation);
        }
        log.compactionNeed()
                .completed(new CompactionNeed.Pass(input, pass.youngUntilMs, pass.heldOffset));
    }

    /**
     * Returns the segments before the first one within min.compaction.lag.ms, and notes when that
     * one is due.
     */
    private static List<Segment> oldEnough(CompactionNeed.Input input, Pass pass) {
        Duration lag = input.config().minCompactionLag();
        List<Segment> segments = input.segments();
        for (int i = 0; i < segments.size() && !lag.isZero(); i++) {
            long youngUntilMs = Retention.after(segments.get(i).summary().maxAppendTimeMs(), lag);
            if (pass.nowMs <= youngUntilMs) {
                pass.youngUntilMs = youngUntilMs;
                return segments.subList(0, i);
            }
        }
        return segments;
    }

    private void deleteRewritten() throws IOException {
        for (Path file : context.files().list(context.directory())) {
            if (file.toString().endsWith(CompactionSwap.SUFFIX)) {
                context.files().delete(file);
            }
        }
    }

    /**
     * Rewrites the groups in order. Returns false if one could not be replaced. The pass must end
     * there, because the rest of that group may still need its markers and aborted ranges.
     */
    private boolean rewriteAll(List<List<Segment>> groups, Pass pass) throws IOException {
        for (List<Segment> group : groups) {
            if (!rewrite(group, pass)) {
                return false;
            }
        }
        return true;
    }

    private void noteLatestOffsets(List<Segment> segments, Pass pass) throws IOException {
        long compactedEndOffset = log.compactedEndOffset();
        List<Segment> unseen =
                segments.stream().filter(s -> s.endOffset() > compactedEndOffset).toList();
        pass.latest = mapFor(unseen);
        pass.mappedEndOffset = compactedEndOffset;
        pass.producers =
                log.producersAsOf(
                        unseen.isEmpty()
                                ? segments.get(segments.size() - 1).endOffset()
                                : unseen.get(0).baseOffset());
        for (Segment segment : unseen) {
            if (!noteLatestOffsets(segment, pass)) {
                return;
            }
        }
    }

    /**
     * Returns a map with room for the records in {@code unseen}, and no more, because most passes
     * find few new records and a broker has many logs.
     */
    private OffsetMap mapFor(List<Segment> unseen) {
        long records =
                unseen.stream()
                        .mapToLong(segment -> segment.endOffset() - segment.baseOffset())
                        .sum();
        return new OffsetMap((int) Math.min(mapBytes, OffsetMap.bytesFor(records)));
    }

    /**
     * Notes the latest offset of each key in a segment. Returns false if there is no room for more
     * keys.
     */
    private boolean noteLatestOffsets(Segment segment, Pass pass) throws IOException {
        long from = Math.max(pass.mappedEndOffset, log.logStartOffset());
        return forEachEntry(
                segment,
                (entry, at, last) -> {
                    pass.bytesRead += RecordBatchLayout.entryBytes(entry, at);
                    RecordCursor records = new RecordCursor(log.plainRecords(entry, at));
                    boolean aborted = pass.aborted.contains(entry, at);
                    while (!aborted && records.next()) {
                        long offset =
                                RecordBatchLayout.baseOffset(entry, at) + records.offsetDelta();
                        if (offset >= from
                                && records.hasKey()
                                && !pass.latest.put(records.key(), offset)) {
                            return false;
                        }
                    }
                    pass.producers.stored(entry, at);
                    pass.producers.limitAborted();
                    pass.mappedEndOffset = RecordBatchLayout.endOffset(entry, at);
                    return true;
                });
    }

    /**
     * Groups neighbouring segments that fit into one segment together. Takes only segments that
     * begin below {@code mappedEndOffset}.
     */
    private List<List<Segment>> groups(List<Segment> segments, long mappedEndOffset) {
        List<List<Segment>> groups = new ArrayList<>();
        List<Segment> group = new ArrayList<>();
        long bytes = 0;
        for (Segment segment : segments) {
            if (segment.baseOffset() >= mappedEndOffset) {
                break;
            }
            long size = segment.summary().logBytes();
            boolean tooFar =
                    !group.isEmpty()
                            && segment.endOffset() - group.get(0).baseOffset() > Integer.MAX_VALUE;
            if (!group.isEmpty()
                    && (bytes + size > log.config().segmentBytes()
                            || tooFar
                            || delaysRetention(group.get(0), segment))) {
                groups.add(group);
                group = new ArrayList<>();
                bytes = 0;
            }
            group.add(segment);
            bytes += size;
        }
        groups.add(group);
        groups.removeIf(List::isEmpty);
        return groups;
    }

    /**
     * Returns whether a merge would keep records a quarter longer than retention.ms, because a
     * segment counts as young as its last append.
     */
    private boolean delaysRetention(Segment first, Segment last) {
        long spanMs = last.summary().maxAppendTimeMs() - first.summary().firstAppendTimeMs();
        return log.config().delete()
                && log.config()
                        .retentionAge()
                        .filter(age -> spanMs > age.toMillis() / 4)
                        .isPresent();
    }

    private boolean rewrite(List<Segment> group, Pass pass) throws IOException {
        long base = group.get(0).baseOffset();
        long before = group.stream().mapToLong(segment -> segment.summary().logBytes()).sum();
        SegmentSummary[] summary = {SegmentSummary.empty(base)};
        long droppedBefore = pass.recordsDropped;
        boolean whole = true;
        try (LogFile file =
                context.files().open(CompactionSwap.newFile(context, base), OpenMode.CREATE)) {
            file.truncate(0);
            for (Segment segment : group) {
                boolean lastOfGroup = segment == group.get(group.size() - 1);
                whole &=
                        forEachEntry(
                                segment,
                                (entry, at, last) -> {
                                    pass.bytesRead += RecordBatchLayout.entryBytes(entry, at);
                                    boolean husk = last.ofEpoch || (last.ofSegment && lastOfGroup);
                                    Optional<ByteBuffer> kept = rewrite(entry, at, husk, pass);
                                    if (kept.isPresent()) {
                                        summary[0] = write(file, kept.get(), summary[0]);
                                    }
                                    return true;
                                });
            }
            file.force();
        }
        pass.bytesWritten += summary[0].logBytes();
        CompactionSwap swap =
                new CompactionSwap(
                        context, group.stream().map(Segment::baseOffset).toList(), summary[0]);
        // The size alone proves nothing, because fewer records can compress to as many bytes.
        boolean unchanged =
                group.size() == 1
                        && summary[0].logBytes() == before
                        && pass.recordsDropped == droppedBefore;
        if (!whole || unchanged) {
            swap.abandon();
            return whole;
        }
        if (pass.highestTombstoneDropped >= 0) {
            compactable.raiseTombstoneHorizon(pass.highestTombstoneDropped + 1, pass.generation);
        }
        // After the horizon was raised, which restarts any replica that subscribes from now on.
        if (pass.highestMarkerDropped >= base
                && pass.highestMarkerDropped >= pass.tombstoneEnd.getAsLong()) {
            swap.abandon();
            return false;
        }
        return compactable.replace(group, swap, pass.generation);
    }

    private SegmentSummary write(LogFile file, ByteBuffer entry, SegmentSummary before)
            throws IOException {
        ByteBuffer bytes = entry.slice();
        SegmentSummary after =
                before.plus(
                        bytes,
                        0,
                        before.logBytes() + bytes.remaining(),
                        context.timestampType().maxTimestampMs(bytes, 0));
        file.write(before.logBytes(), bytes);
        return after;
    }

    private Optional<ByteBuffer> rewrite(ByteBuffer entry, int at, boolean husk, Pass pass) {
        if (Markers.isMarker(entry, at)) {
            return keepMarker(entry, at, husk, pass)
                    ? Optional.of(entry.slice(at, RecordBatchLayout.entryBytes(entry, at)))
                    : Optional.empty();
        }
        if (Markers.isOfTransaction(entry, at)) {
            pass.unmarked.add(TransactionId.of(entry, at));
        }
        return rewriteBatch(entry, at, husk, pass);
    }

    private boolean keepMarker(ByteBuffer entry, int at, boolean husk, Pass pass) {
        boolean isNeeded = pass.unmarked.remove(TransactionId.of(entry, at));
        long offset = RecordBatchLayout.baseOffset(entry, at);
        if (isNeeded
                || husk
                || isUnseen(entry, at, pass)
                || keepTombstone(offset, RecordBatchLayout.appendTimeMs(entry, at), pass)) {
            return true;
        }
        pass.highestMarkerDropped = offset;
        pass.highestTombstoneDropped = Math.max(pass.highestTombstoneDropped, offset);
        return false;
    }

    /** Returns whether a tombstone or marker must stay for now, and notes what it waits for. */
    private boolean keepTombstone(long offset, long appendTimeMs, Pass pass) {
        long youngUntilMs = Retention.after(appendTimeMs, log.config().deleteRetention());
        if (pass.nowMs <= youngUntilMs) {
            pass.youngUntilMs = Math.min(pass.youngUntilMs, youngUntilMs);
            return true;
        }
        if (offset >= pass.tombstoneEndOffset) {
            pass.heldOffset = Math.min(pass.heldOffset, offset);
            return true;
        }
        return false;
    }

    private Optional<ByteBuffer> rewriteBatch(ByteBuffer entry, int at, boolean husk, Pass pass) {
        long producerId = RecordBatchLayout.producerId(entry, at);
        boolean lastOfProducer =
                producerId != 0
                        && pass.producers
                                .lastOffset(producerId)
                                .equals(OptionalLong.of(RecordBatchLayout.lastOffset(entry, at)));
        long appendTimeMs = RecordBatchLayout.appendTimeMs(entry, at);
        boolean aborted = pass.aborted.contains(entry, at);
        return rewriter.rewrite(
                entry,
                at,
                (record, offset) -> aborted ? drop(pass) : keep(record, offset, appendTimeMs, pass),
                husk || lastOfProducer || isUnseen(entry, at, pass));
    }

    private static boolean isUnseen(ByteBuffer entry, int at, Pass pass) {
        return RecordBatchLayout.baseOffset(entry, at) >= pass.mappedEndOffset;
    }

    private static boolean drop(Pass pass) {
        pass.recordsDropped++;
        return false;
    }

    private boolean keep(RecordCursor record, long offset, long appendTimeMs, Pass pass) {
        if (!record.hasKey() || offset >= pass.mappedEndOffset) {
            return true;
        }
        if (offset < pass.latest.latestOffset(record.key())) {
            return drop(pass);
        }
        if (record.hasValue() || keepTombstone(offset, appendTimeMs, pass)) {
            return true;
        }
        pass.recordsDropped++;
        pass.tombstonesDropped++;
        pass.highestTombstoneDropped = Math.max(pass.highestTombstoneDropped, offset);
        return false;
    }

    /** Place of an entry: whether it is the last one of its leader epoch, and of its segment. */
    private record LastOf(boolean ofEpoch, boolean ofSegment) {}

    private interface EntryVisitor {
        /** Visits an entry. Returns false to stop. */
        boolean visit(ByteBuffer entry, int at, LastOf last) throws IOException;
    }

    /**
     * Verifies and visits the entries of a segment. Returns false if the visitor stopped, or if the
     * segment has left the log.
     */
    private boolean forEachEntry(Segment segment, EntryVisitor visitor) throws IOException {
        if (!segment.acquire()) {
            return false;
        }
        try {
            long logBytes = segment.summary().logBytes();
            EntryScanner scanner = segment.scan(Depth.WHOLE, 0, logBytes);
            long expected = segment.baseOffset();
            while (!scanner.atEnd()) {
                EntryCheck check = scanner.next();
                if (check != EntryCheck.VALID) {
                    throw new DamagedEntryException(
                            segment.path(), scanner.position(), expected, check);
                }
                expected = RecordBatchLayout.endOffset(scanner.buffer(), scanner.at());
                int epoch = RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at());
                boolean endsEpoch =
                        log.endOfEpoch(epoch).map(end -> end.offset()).orElse(-1L) == expected;
                LastOf last = new LastOf(endsEpoch, scanner.atEnd());
                if (!visitor.visit(scanner.buffer(), scanner.at(), last)) {
                    return false;
                }
            }
            return true;
        } finally {
            segment.release();
        }
    }
}
