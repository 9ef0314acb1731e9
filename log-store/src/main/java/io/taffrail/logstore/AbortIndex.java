// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.files.ResourceExhaustedException;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.transaction.AbortBlock;
import io.taffrail.logstore.transaction.AbortFile;
import io.taffrail.logstore.transaction.OffsetSpan;
import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.logstore.transaction.Visibility;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps on disk the offset ranges of a log's aborted transactions that were evicted from memory
 * (T14). It stores them beside their segments, and finds or rebuilds them for readers.
 *
 * <p>Any thread may read. Changes need the log's lock. This object's lock comes after that one, and
 * guards the files. It is not held while entries are read.
 */
final class AbortIndex {
    private static final Logger LOG = LoggerFactory.getLogger(AbortIndex.class);

    private final PartitionLog log;
    private final LogWriter writer;
    private final AbortFiles files;
    private boolean closed;
    private long deletedBelow;

    /** State of the log before a reader read its entries. */
    private record View(long generation, OffsetSpan evicted, List<Segment> segments) {}

    AbortIndex(PartitionLog log, LogWriter writer) {
        this.log = log;
        this.writer = writer;
        this.files = new AbortFiles(log.context());
    }

    // Reading

    /** Returns what readers of committed records may see. Never waits for the disk. */
    Visibility visibility(long highWatermark) {
        long before = log.generation();
        TransactionStates transactions = transactions();
        Visibility visible = writer.visibility(highWatermark);
        if (transactions.evicted().isEmpty() && transactions == transactions()) {
            return visible;
        }
        long floor = floor();
        View view =
                new View(
                        before,
                        transactions.evicted().within(floor, visible.endOffset()),
                        log.segments());
        return AbortBlock.complete(visible, floor, offset -> blockAt(offset, view));
    }

    /** Runs code that asks for aborted ranges, and throws their I/O errors as checked ones. */
    static <T> T reading(LogGuard.Answer<T> read) throws IOException {
        try {
            return read.get();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Returns the offset from which the memory has the aborted ranges of all that was appended. */
    long memoryStartOffset() {
        return Math.max(floor(), transactions().evicted().endOffset());
    }

    /** Returns the offset below which readers of segments meet no aborted record. */
    private long floor() {
        return Math.max(log.logStartOffset(), log.compactedEndOffset());
    }

    private TransactionStates transactions() {
        return writer.producers().transactions();
    }

    private AbortBlock blockAt(long offset, View view) throws IOException {
        Segment segment = segmentAt(offset, view.segments);
        OffsetSpan gap;
        synchronized (this) {
            requireCurrent(view, segment);
            AbortFile file = files.of(segment);
            Optional<AbortBlock> stored = file.find(offset);
            if (stored.isPresent()) {
                return stored.get();
            }
            gap =
                    file.gapAt(offset)
                            .within(segment.baseOffset(), segment.endOffset())
                            .within(view.evicted.fromOffset(), view.evicted.endOffset());
        }
        AbortBlock rebuilt = AbortRebuild.run(log, gap, offset);
        synchronized (this) {
            requireCurrent(view, segment);
            store(rebuilt);
        }
        return rebuilt;
    }

    /**
     * Throws if the reader may hold batches that the log no longer has, because a rebuilt block
     * would lack their ranges.
     */
    private void requireCurrent(View view, Segment segment) throws SliceRevokedException {
        if (closed
                || view.generation % 2 != 0 // taken during a truncation
                || view.generation != log.generation()
                || segmentAt(segment.baseOffset(), log.segments()) != segment) {
            throw new SliceRevokedException(
                    segment.path() + " was compacted, truncated or closed during the read");
        }
    }

    private static Segment segmentAt(long offset, List<Segment> segments) {
        return segments.get(LogReader.indexOf(segments, offset));
    }

    // Changes

    /** Moves older ranges to disk, and deletes the files that readers no longer need. */
    void update() {
        if (!transactions().hasAborts()) {
            return;
        }
        long floor = floor();
        List<Segment> segments = log.segments();
        writer.producers()
                .releaseAborted(floor, segments.get(segments.size() - 1).baseOffset(), this::store);
        if (floor != deletedBelow && !transactions().evicted().isEmpty()) {
            deletedBelow = floor;
            attempt(() ->
                    files.retain(
                            segments.subList(LogReader.indexOf(segments, floor), segments.size())));
        }
    }

    private void store(AbortBlock block) {
        List<Segment> segments = log.segments();
        int first = LogReader.indexOf(segments, block.span().fromOffset());
        int last = LogReader.indexOf(segments, block.span().endOffset() - 1);
        for (Segment segment : segments.subList(first, last + 1)) {
            OffsetSpan part = block.span().within(segment.baseOffset(), segment.endOffset());
            attempt(() -> files.of(segment).fill(new AbortBlock(part, block.ranges())));
        }
    }

    /** Changes the files. A failure must not fail the append or the read, which has succeeded. */
    private synchronized void attempt(LogGuard.Change change) {
        try {
            change.run();
        } catch (ResourceExhaustedException | LogFailedException | OutOfMemoryError e) {
            LOG.debug(
                    "{}: cannot store aborted ranges, so readers will rebuild them",
                    log.partition(),
                    e);
        } catch (IOException e) {
            LOG.warn(
                    "{}: cannot update the files of aborted ranges, so reads may be slower. Check the disk: {}",
                    log.partition(),
                    e.toString());
        }
    }

    /** Removes the blocks that depend on truncated entries. Durable when it returns. */
    synchronized void truncated() throws IOException {
        files.truncateTo(log.segments(), transactions());
        update();
    }

    /** Keeps readers away from the files, which may soon belong to another log. */
    synchronized void close() {
        closed = true;
    }
}
