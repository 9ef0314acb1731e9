// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.LogExport.SegmentFacts;
import io.taffrail.logstore.RetentionRule;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TieredPartitionDecisionsTest {
    private static final long MIB = 1 << 20;
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final TieredPartitionDecisions plan = new TieredPartitionDecisions();

    /** Returns a closed segment of ten offsets, whose appends took a second. */
    private static SegmentFacts closed(long baseOffset, long bytes, long firstAppendMs) {
        long lastAppendMs = firstAppendMs + 1_000;
        return new SegmentFacts(
                baseOffset,
                new SegmentSummary(
                        bytes, baseOffset + 10, 10, 0, firstAppendMs, lastAppendMs, lastAppendMs),
                true);
    }

    private static SegmentFacts active(long baseOffset, long firstAppendMs) {
        return new SegmentFacts(
                baseOffset, closed(baseOffset, 100, firstAppendMs).summary(), false);
    }

    private static TierState uploadedTo(long endOffset) {
        return uploadedTo(endOffset, new OffsetAndEpoch(endOffset, 3));
    }

    private static TierState uploadedTo(long endOffset, OffsetAndEpoch proof) {
        ObjectName name = new ObjectName(TierId.derivedFrom("plan"), 3, 1);
        return new TierState(
                0, 0, Optional.of(new ManifestPointer(name, 0, endOffset, 3, proof, 0)), false);
    }

    private static RetentionRule keeping(long bytes) {
        return new RetentionRule(Optional.empty(), OptionalLong.of(bytes));
    }

    private static TierNode object(long firstOffset, long bytes) {
        return TierNode.newBuilder()
                .setExtent(
                        TierExtent.newBuilder()
                                .setFirstOffset(firstOffset)
                                .setEndOffset(firstOffset + 10)
                                .setBytes(bytes))
                .build();
    }

    @Test
    void anUploadEndsWithAClosedSegmentBelowTheStableOffset() {
        List<SegmentFacts> segments = List.of(closed(0, 100, 0), closed(10, 100, 0), active(20, 0));

        assertThat(plan.nextUploadEnd(segments, TierState.NONE, 9, MINUTE)).isEmpty();
        assertThat(plan.nextUploadEnd(segments, TierState.NONE, 19, MINUTE)).hasValue(10);
        assertThat(plan.nextUploadEnd(segments, uploadedTo(15), 30, MINUTE)).hasValue(20);
        assertThat(plan.nextUploadEnd(segments, uploadedTo(20), 30, MINUTE)).isEmpty();
    }

    @Test
    void aBacklogSharesAnUploadUpToItsSize() {
        List<SegmentFacts> segments =
                List.of(
                        closed(0, 200 * MIB, 0),
                        closed(10, 64 * MIB, 0),
                        closed(20, 64 * MIB, 0),
                        closed(30, 1, 0));

        assertThat(plan.nextUploadEnd(segments, TierState.NONE, 40, MINUTE)).hasValue(10);
        assertThat(plan.nextUploadEnd(segments, uploadedTo(10), 40, MINUTE)).hasValue(30);
    }

    @Test
    void aBacklogSharesAnUploadUpToTheAgeOfASegment() {
        List<SegmentFacts> segments =
                List.of(closed(0, 100, 0), closed(10, 100, 59_000), closed(20, 100, 59_001));

        assertThat(plan.nextUploadEnd(segments, TierState.NONE, 30, Duration.ofSeconds(1)))
                .hasValue(20);
        assertThat(plan.nextUploadEnd(segments, TierState.NONE, 30, MINUTE.multipliedBy(2)))
                .hasValue(30);
    }

    @Test
    void theLagBeginsWhenTheOldestWaitingSegmentIsClosed() {
        List<SegmentFacts> byAppend = List.of(closed(0, 100, 0), active(10, 5_000));
        List<SegmentFacts> byAge =
                List.of(closed(0, 100, 0), new SegmentFacts(10, SegmentSummary.empty(10), false));

        assertThat(TieredPartitionDecisions.uploadLag(byAppend, TierState.NONE, MINUTE, 8_000))
                .hasSeconds(3);
        assertThat(TieredPartitionDecisions.uploadLag(byAge, TierState.NONE, MINUTE, 70_000))
                .hasSeconds(10);
        assertThat(TieredPartitionDecisions.uploadLag(byAge, uploadedTo(10), MINUTE, 70_000))
                .isZero();
    }

    @Test
    void thePendingAgeAlsoCountsTheActiveSegment() {
        List<SegmentFacts> segments = List.of(closed(0, 100, 0), active(10, 5_000));

        assertThat(TieredPartitionDecisions.pendingAge(segments, TierState.NONE, 8_000))
                .hasSeconds(8);
        assertThat(TieredPartitionDecisions.pendingAge(segments, uploadedTo(10), 8_000))
                .hasSeconds(3);
        assertThat(TieredPartitionDecisions.pendingAge(segments, uploadedTo(20), 8_000)).isZero();
    }

    @Test
    void retentionCountsARecordOnceThatBothStoreAndBrokerHave() {
        TierManifest manifest =
                TierManifest.newBuilder()
                        .addNodes(object(0, 100))
                        .addNodes(object(10, 100))
                        .build();
        List<SegmentFacts> segments = List.of(closed(0, 100, 0), closed(10, 100, 0), active(20, 0));

        assertThat(plan.logStart(keeping(201), manifest, segments, uploadedTo(20), 30, 0)).isZero();
        assertThat(plan.logStart(keeping(200), manifest, segments, uploadedTo(20), 30, 0))
                .isEqualTo(10);
    }

    @Test
    void uploadsHurryWhenASecondSegmentWaitsOrTheFirstIsLate() {
        List<SegmentFacts> segments = List.of(closed(0, 100, 0), closed(10, 100, 0), active(20, 0));

        assertThat(TieredPartitionDecisions.isBehind(segments, TierState.NONE, Duration.ZERO))
                .isTrue();
        assertThat(TieredPartitionDecisions.isBehind(segments, uploadedTo(10), Duration.ZERO))
                .isFalse();
        assertThat(TieredPartitionDecisions.isBehind(segments, uploadedTo(10), MINUTE)).isTrue();
    }

    @Test
    void localRetentionStopsAtTheUploadedEnd() {
        List<SegmentFacts> segments = List.of(closed(0, 100, 0), closed(10, 100, 0), active(20, 0));

        assertThat(TieredPartitionDecisions.localStart(keeping(0), segments, TierState.NONE, 0))
                .isZero();
        assertThat(TieredPartitionDecisions.localStart(keeping(0), segments, uploadedTo(19), 0))
                .isEqualTo(10);
        assertThat(TieredPartitionDecisions.localStart(keeping(0), segments, uploadedTo(20), 0))
                .isEqualTo(20);
    }

    @Test
    void aLogContinuesTheStoreOnlyWithTheProof() {
        TierState state = uploadedTo(20, new OffsetAndEpoch(25, 4));

        assertThat(plan.continues(state, 0, 25, offset -> OptionalInt.of(4))).isTrue();
        assertThat(plan.continues(state, 20, 20, offset -> OptionalInt.empty())).isTrue();
        assertThat(plan.continues(state, 0, 24, offset -> OptionalInt.of(4))).isFalse();
        assertThat(plan.continues(state, 0, 30, offset -> OptionalInt.of(3))).isFalse();
    }
}
