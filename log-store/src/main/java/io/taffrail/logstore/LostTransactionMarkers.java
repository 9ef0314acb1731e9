// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.transaction.AbortBlock;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Rebuilds damaged transaction markers from the outcomes that the log still remembers, so that a
 * salvage can write them again. Otherwise a replica that copies the log would take these
 * transactions for open, and abort records that readers have already got. Not thread-safe.
 */
final class LostTransactionMarkers {
    private final Map<TransactionId, Long> open; // with their first offsets
    private final AbortedRanges aborted;

    /** Takes the state of a log before it is closed. */
    LostTransactionMarkers(PartitionLog log, LogFiles stored) {
        open =
                log.openTransactions().stream()
                        .collect(
                                Collectors.toMap(
                                        OpenTransactionPart::id, OpenTransactionPart::firstOffset));
        AbortFiles files = new AbortFiles(log.context().on(stored.files()));
        List<Segment> segments = log.segments();
        aborted =
                log.visibility(log.logEndOffset())
                        .aborted()
                        .withLookup(offset ->
                                files.of(segments.get(LogReader.indexOf(segments, offset)))
                                        .find(offset)
                                        .map(AbortBlock::ranges)
                                        .orElseThrow(
                                                () -> new IOException("the outcome is unknown")));
    }

    /**
     * Returns the marker of batches that have none in the files. Returns empty if the log counts
     * them as open too, because its leader then asks their coordinator.
     */
    Optional<ProducedBatch> of(OpenTransactionPart share, LogFiles stored) throws IOException {
        return open.getOrDefault(share.id(), Long.MAX_VALUE) <= share.lastOffset()
                ? Optional.empty()
                : Optional.of(
                        TransactionMarkers.of(
                                share.writerId(), share.number(), committedRecords(share, stored)));
    }

    private int committedRecords(OpenTransactionPart share, LogFiles stored) throws IOException {
        try (LogWalk walk = new LogWalk(stored, share.firstOffset())) {
            while (walk.endOffset() <= share.lastOffset()) {
                if (walk.next().orElseThrow() instanceof LogStep.Entry entry
                        && TransactionId.of(entry.buffer(), entry.at()).equals(share.id())
                        && mayBeAborted(entry)) {
                    return share.number() == TransactionMarkers.STAGED
                            ? 0
                            : RecordBatchLayout.baseSequence(entry.buffer(), entry.at());
                }
            }
        }
        return share.number() == TransactionMarkers.STAGED
                ? TransactionMarkers.ALL
                : Math.toIntExact(share.endSequence());
    }

    private boolean mayBeAborted(LogStep.Entry entry) {
        try {
            return aborted.contains(entry.buffer(), entry.at());
        } catch (UncheckedIOException e) {
            return true; // readers could not get it before either
        }
    }
}
