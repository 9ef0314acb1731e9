// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.LogExport.SegmentFacts;
import io.taffrail.logstore.RetentionRule;
import io.taffrail.logstore.RetentionRule.Piece;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.TierState;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.read.NotLoadedException;
import io.taffrail.tier.write.ObjectUpload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/**
 * Makes the decisions for the replicas of a tiered partition, such as what to upload next and how
 * far retention moves the log start and the local start. Pure. Simulations override its methods.
 */
public class TieredPartitionDecisions {
    /** Size up to which the segments of a backlog share one upload. */
    static final long MERGED_BYTES = 128 << 20;

    /** Time that the segments of one upload may span even if {@code segment.ms} is shorter. */
    private static final long MERGED_MS = 60_000;

    /** Upload lag from which uploads make no pauses. */
    private static final Duration URGENT_LAG = Duration.ofSeconds(10);

    /** Source of the committed manifest, which may need a download. */
    public interface ManifestSource {
        TierManifest get() throws NotLoadedException;
    }

    /**
     * Returns the end of the next upload: that of a closed segment above the uploaded end, and at
     * most the stable offset (S1). An object expires as a whole, so it spans a limited time.
     */
    public OptionalLong nextUploadEnd(
            List<SegmentFacts> segments, TierState state, long stableOffset, Duration segmentAge) {
        List<SegmentFacts> waiting =
                waiting(segments, state).stream()
                        .filter(segment -> segment.endOffset() <= stableOffset)
                        .toList();
        OptionalLong end = OptionalLong.empty();
        long bytes = 0;
        for (SegmentFacts segment : waiting) {
            bytes += segment.summary().logBytes();
            long spanMs =
                    segment.summary().maxAppendTimeMs()
                            - waiting.get(0).summary().firstAppendTimeMs();
            if (end.isPresent()
                    && (bytes > MERGED_BYTES
                            || spanMs > Math.max(MERGED_MS, segmentAge.toMillis()))) {
                break;
            }
            end = OptionalLong.of(segment.endOffset());
        }
        return end;
    }

    /**
     * Returns the upload up to {@code endOffset}, with the aborted ranges of its stable offset
     * (S1).
     *
     * @param committed high watermark, with the epoch of the entry before it
     */
    public ObjectUpload.Plan upload(
            TierState state, long endOffset, Visibility stable, OffsetAndEpoch committed) {
        return new ObjectUpload.Plan(
                state.uploadedEndOffset(), endOffset, stable.aborted(), committed);
    }

    private static List<SegmentFacts> waiting(List<SegmentFacts> segments, TierState state) {
        return segments.stream()
                .filter(segment ->
                        segment.closed()
                                && segment.summary().entries() > 0
                                && segment.endOffset() > state.uploadedEndOffset())
                .toList();
    }

    /** Returns whether uploads must hurry, because their pauses would let a backlog grow. */
    static boolean isBehind(List<SegmentFacts> segments, TierState state, Duration lag) {
        return waiting(segments, state).size() > 1 || lag.compareTo(URGENT_LAG) > 0;
    }

    /** Returns the time since the oldest segment that waits for its upload was closed (S11). */
    static Duration uploadLag(
            List<SegmentFacts> segments, TierState state, Duration segmentAge, long nowMs) {
        List<SegmentFacts> waiting = waiting(segments, state);
        if (waiting.isEmpty()) {
            return Duration.ZERO;
        }
        SegmentSummary oldest = waiting.get(0).summary();
        SegmentSummary next = segments.get(segments.indexOf(waiting.get(0)) + 1).summary();
        // A segment is closed by its age, or by the first append that it has no room for.
        long byAgeMs = nowMs - oldest.firstAppendTimeMs() - segmentAge.toMillis();
        long byAppendMs = next.entries() > 0 ? nowMs - next.firstAppendTimeMs() : 0;
        return Duration.ofMillis(
                Math.max(
                        0,
                        Math.min(nowMs - oldest.maxAppendTimeMs(), Math.max(byAgeMs, byAppendMs))));
    }

    /**
     * Returns the age of the oldest record that is not uploaded. If a former leader has uploaded a
     * part of its segment, that is the age of the segment.
     */
    static Duration pendingAge(List<SegmentFacts> segments, TierState state, long nowMs) {
        return segments.stream()
                .map(SegmentFacts::summary)
                .filter(segment ->
                        segment.entries() > 0 && segment.endOffset() > state.uploadedEndOffset())
                .findFirst()
                .map(oldest -> Duration.ofMillis(Math.max(0, nowMs - oldest.firstAppendTimeMs())))
                .orElse(Duration.ZERO);
    }

    /**
     * Returns the log start after retention (S5). It counts the manifest's bytes, and of the local
     * ones only those above the uploaded end.
     *
     * @param manifest committed manifest
     */
    public long logStart(
            RetentionRule rule,
            TierManifest manifest,
            List<SegmentFacts> segments,
            TierState state,
            long stableOffset,
            long nowMs) {
        List<Piece> pieces = new ArrayList<>();
        for (TierNode node : manifest.getNodesList()) {
            TierExtent extent = node.getExtent();
            if (extent.getEndOffset() > state.logStartOffset()) {
                pieces.add(
                        new Piece(
                                extent.getEndOffset(),
                                extent.getBytes(),
                                extent.getMaxAppendTimeMs()));
            }
        }
        pieces.addAll(piecesFrom(state.uploadedEndOffset(), segments));
        return rule.startAfter(pieces, state.logStartOffset(), stableOffset, nowMs);
    }

    /** Returns the local start after local retention. It is never above the uploaded end (S4). */
    static long localStart(
            RetentionRule rule, List<SegmentFacts> segments, TierState state, long nowMs) {
        return rule.startAfter(
                piecesFrom(state.localStartOffset(), segments),
                state.localStartOffset(),
                state.uploadedEndOffset(),
                nowMs);
    }

    /** Counts nothing for a segment that {@code offset} cuts, because less deletes less. */
    private static List<Piece> piecesFrom(long offset, List<SegmentFacts> segments) {
        return segments.stream()
                .filter(segment -> segment.summary().entries() > 0 && segment.endOffset() > offset)
                .map(segment ->
                        new Piece(
                                segment.endOffset(),
                                segment.baseOffset() < offset ? 0 : segment.summary().logBytes(),
                                segment.summary().maxAppendTimeMs()))
                .toList();
    }

    /**
     * Returns whether a log continues what the store has (S8): it begins at the uploaded end, or it
     * has the entry that proves the uploaded records and their markers.
     */
    public boolean continues(
            TierState state, long startOffset, long endOffset, LongFunction<OptionalInt> epochOf) {
        if (startOffset >= state.uploadedEndOffset()) {
            return true;
        }
        OffsetAndEpoch proof = proofOf(state);
        return endOffset >= Math.max(state.uploadedEndOffset(), proof.offset())
                && (proof.offset() <= startOffset
                        || epochOf.apply(proof.offset() - 1)
                                .equals(OptionalInt.of(proof.leaderEpoch())));
    }

    /**
     * Returns whether the producers in the store at {@code offset} are this cluster's. A restored
     * cluster assigns the same ids again (S14).
     */
    public boolean knowsProducersAt(TierManifest manifest, long offset) {
        return offset > manifest.getRestoredEndOffset();
    }

    /**
     * Returns the largest uploaded epoch at or below {@code epoch}, with its end in the store (S9).
     */
    public Optional<OffsetAndEpoch> endOfEpoch(TierState state, ManifestSource manifest, int epoch)
            throws NotLoadedException {
        if (!state.hasRemoteRecords()) {
            return Optional.empty();
        }
        ManifestPointer uploaded = state.uploaded().orElseThrow();
        return uploaded.lastEpoch() >= 0 && epoch >= uploaded.lastEpoch()
                ? Optional.of(new OffsetAndEpoch(uploaded.endOffset(), uploaded.lastEpoch()))
                : ManifestFormat.endOfEpoch(manifest.get(), epoch);
    }

    /** Returns the entry that a leader's log must have. Its offset is 0 if there is none. */
    static OffsetAndEpoch proofOf(TierState state) {
        return state.uploaded()
                .filter(any -> state.hasRemoteRecords())
                .map(ManifestPointer::proof)
                .orElse(new OffsetAndEpoch(0, -1));
    }
}
