// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.inspect.LogStep.Damage;
import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.segment.IndexVerifier;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Verifies one segment while a {@link LogWalk} passes over its entries. It compares the entries
 * with the segment's indexes and with the log's leader epochs.
 */
final class SegmentVerifier {
    private final SegmentFile segment;
    private final Optional<LeaderEpochs> epochs;
    private final long epochsEndOffset; // the file may lack the epochs from here on
    private final List<IndexVerifier> indexes = new ArrayList<>();
    private SegmentSummary summary;
    private long records;
    private long damagedBytes;
    private Optional<String> epochFinding = Optional.empty();

    SegmentVerifier(
            LogFiles log, SegmentFile segment, Optional<LeaderEpochs> epochs, long epochsEndOffset)
            throws IOException {
        this.segment = segment;
        this.epochs = epochs;
        this.epochsEndOffset = epochsEndOffset;
        this.summary = SegmentSummary.empty(segment.baseOffset());
        for (IndexVerifier.Kind kind : IndexVerifier.Kind.values()) {
            indexes.add(
                    IndexVerifier.begin(
                            log.files(),
                            log.directory(),
                            segment.baseOffset(),
                            segment.bytes(),
                            kind));
        }
    }

    void entry(Entry entry) {
        if (damagedBytes == 0) {
            indexes.forEach(index -> index.entry(entry.buffer(), entry.at(), entry.position()));
        }
        summary =
                summary.plus(
                        entry.buffer(),
                        entry.at(),
                        entry.position() + entry.bytes(),
                        RecordBatchLayout.maxTimestampMs(entry.buffer(), entry.at()));
        records += RecordBatchLayout.recordCount(entry.buffer(), entry.at());
        if (entry.baseOffset() < epochsEndOffset) {
            compareEpochs(entry);
        }
    }

    /**
     * Checks the epoch at both ends of the entry, so that a boundary that is off by one is found.
     */
    private void compareEpochs(Entry entry) {
        OptionalInt found =
                OptionalInt.of(RecordBatchLayout.leaderEpoch(entry.buffer(), entry.at()));
        boolean agrees =
                epochs.map(e ->
                                e.epochOf(entry.baseOffset()).equals(found)
                                        && e.epochOf(entry.endOffset() - 1).equals(found))
                        .orElse(true);
        if (!agrees && epochFinding.isEmpty()) {
            epochFinding =
                    Optional.of(
                            "it does not agree with the entry at offsets %d to %d, epoch %d, in %s"
                                    .formatted(
                                            entry.baseOffset(),
                                            entry.endOffset() - 1,
                                            found.getAsInt(),
                                            segment.name()));
        }
    }

    void damage(Damage damage) {
        damagedBytes += damage.endPosition() - damage.position();
    }

    /**
     * Adds the findings about the indexes.
     *
     * @param last whether this is the last segment, which has no indexes while the log is open
     * @param recoveryPoint recovery point of the log; the indexes of segments above it may not have
     *     been forced
     */
    void conclude(boolean last, long recoveryPoint, List<Finding> findings) {
        for (IndexVerifier index : indexes) {
            String name = index.path().getFileName().toString();
            if (damagedBytes == 0) {
                index.conclude();
            }
            // A segment that ends at the recovery point may have been closed after that was
            // written. Then its indexes may not have been forced. But the last segment is closed
            // before.
            boolean unforced =
                    summary.endOffset() > recoveryPoint
                            || (summary.endOffset() == recoveryPoint && !last);
            if (index.state() == IndexVerifier.State.TORN
                    || (index.state() == IndexVerifier.State.DAMAGED && unforced)) {
                findings.add(
                        note(
                                name,
                                "it was not on disk yet when the power failed; opening the log"
                                        + " rebuilds it"));
                continue;
            }
            switch (index.state()) {
                case MISSING -> {
                    if (!last) {
                        findings.add(note(name, "it is missing; it is rebuilt when needed"));
                    }
                }
                case STALE ->
                        findings.add(
                                note(
                                        name,
                                        "it is not used: it belongs to another state of the log"));
                case TORN, DAMAGED, WHOLE ->
                        index.findings()
                                .forEach(what ->
                                        findings.add(
                                                new Finding(Finding.Severity.DAMAGE, name, what)));
            }
        }
    }

    private static Finding note(String file, String what) {
        return new Finding(Finding.Severity.NOTE, file, what);
    }

    Optional<String> epochFinding() {
        return epochFinding;
    }

    SegmentReport report() {
        return new SegmentReport(segment, summary, records, damagedBytes);
    }
}
