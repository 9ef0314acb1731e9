// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.inspect.SegmentFile;
import io.taffrail.logstore.recovery.NewerFormatException;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Scans a closed log for holes, which are the places where batches are damaged or missing. It also
 * finds overlapping segments, and transactions without an intact commit or abort marker. Not
 * thread-safe.
 */
final class LogHoles {
    /**
     * Bytes of a segment that are no entries, and the offsets that belong there. Either may be
     * empty.
     *
     * @param epochBefore leader epoch of the entry before it, or 0
     * @param timeBeforeMs append time of that entry, or 0
     */
    record Hole(
            SegmentFile segment,
            long position,
            long endPosition,
            long fromOffset,
            long endOffset,
            int epochBefore,
            long timeBeforeMs) {}

    private final List<Hole> holes = new ArrayList<>();
    private final List<SegmentFile> overlapping = new ArrayList<>();
    private final TransactionStates transactions = new TransactionStates();
    private final List<OpenTransactionPart> cut = new ArrayList<>();
    private final long logStartOffset;
    private SegmentFile segment;
    private long position; // after the last valid entry
    private long offset;
    private int epoch;
    private long timeMs;

    private LogHoles(Path directory, long logStartOffset) {
        this.logStartOffset = logStartOffset;
        offset = logStartOffset;
        // Stands for the first segment, in case that is missing.
        segment =
                new SegmentFile(
                        offset,
                        SegmentContext.file(directory, offset, SegmentContext.LOG_SUFFIX),
                        0);
    }

    /** Verifies every byte of a log that is known to have reached {@code endOffset}. */
    static LogHoles find(LogFiles log, long endOffset) throws IOException {
        LogHoles found = new LogHoles(log.directory(), log.logStartOffset());
        try (LogWalk walk = new LogWalk(log, 0)) {
            for (Optional<LogStep> step = walk.next(); step.isPresent(); step = walk.next()) {
                found.take(step.get());
            }
        }
        found.endSegment(endOffset);
        return found;
    }

    /** Returns the holes in the order of the log. */
    List<Hole> holes() {
        return holes;
    }

    /** Returns the segments that begin inside the one before them. */
    List<SegmentFile> overlapping() {
        return overlapping;
    }

    /** Returns the transactions that have intact batches and no intact marker, the oldest first. */
    List<OpenTransactionPart> withoutMarker() {
        return Stream.concat(cut.stream(), transactions.open().stream())
                .sorted(Comparator.comparingLong(OpenTransactionPart::firstOffset))
                .toList();
    }

    /**
     * Sets the share of a staged writer aside if a hole has followed it. The hole may have held its
     * marker, and the writer's next transaction must not decide it.
     */
    private void cutAtHole(TransactionId id) {
        if (id.number() == TransactionMarkers.STAGED && !holes.isEmpty()) {
            transactions
                    .find(id)
                    .filter(open -> open.lastOffset() < holes.get(holes.size() - 1).fromOffset())
                    .ifPresent(open -> {
                        cut.add(open);
                        transactions.forget(id);
                    });
        }
    }

    private void take(LogStep step) throws IOException {
        if (step instanceof LogStep.SegmentBegins) {
            endSegment(step.segment().baseOffset());
            segment = step.segment();
            position = 0;
            offset = segment.baseOffset();
        } else if (step instanceof LogStep.Entry entry) {
            if (entry.position() > position) {
                add(entry.position(), entry.baseOffset());
            }
            position = entry.position() + entry.bytes();
            offset = entry.endOffset();
            epoch = RecordBatchLayout.leaderEpoch(entry.buffer(), entry.at());
            timeMs = RecordBatchLayout.appendTimeMs(entry.buffer(), entry.at());
            if (offset > logStartOffset
                    && TransactionMarkers.isOfTransaction(entry.buffer(), entry.at())) {
                cutAtHole(TransactionId.of(entry.buffer(), entry.at()));
                transactions.stored(entry.buffer(), entry.at());
                transactions.forgetAbortedBelow(Long.MAX_VALUE);
            }
        } else if (step instanceof LogStep.Damage bytes
                && bytes.check() == EntryCheck.NEWER_FORMAT) {
            throw new NewerFormatException(segment.path(), bytes.position());
        } else if (step instanceof LogStep.Misplaced && step.segment().baseOffset() < offset) {
            overlapping.add(step.segment());
        }
    }

    private void endSegment(long endOffset) {
        if (position < segment.bytes() || offset < endOffset) {
            add(segment.bytes(), Math.max(offset, endOffset));
        }
    }

    private void add(long endPosition, long endOffset) {
        holes.add(new Hole(segment, position, endPosition, offset, endOffset, epoch, timeMs));
    }
}
