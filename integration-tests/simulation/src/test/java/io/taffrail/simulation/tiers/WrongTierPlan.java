// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.broker.replication.tier.TieredPartitionDecisions;
import io.taffrail.logstore.LogExport.SegmentFacts;
import io.taffrail.logstore.RetentionRule;
import io.taffrail.logstore.transaction.SnapshotRanges;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.tier.TierState;
import io.taffrail.tier.read.NotLoadedException;
import io.taffrail.tier.write.ObjectUpload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/** Decisions about tiers with one planted bug. They are right if the bug is planted elsewhere. */
final class WrongTierPlan extends TieredPartitionDecisions {
    private final TierBug bug;

    WrongTierPlan(TierBug bug) {
        this.bug = bug;
    }

    @Override
    public OptionalLong nextUploadEnd(
            List<SegmentFacts> segments, TierState state, long stableOffset, Duration segmentAge) {
        return super.nextUploadEnd(
                segments,
                state,
                bug == TierBug.UPLOAD_ABOVE_THE_STABLE_OFFSET ? Long.MAX_VALUE : stableOffset,
                segmentAge);
    }

    @Override
    public ObjectUpload.Plan upload(
            TierState state, long endOffset, Visibility stable, OffsetAndEpoch committed) {
        Visibility believed =
                bug == TierBug.RANGES_OF_THE_SNAPSHOT
                        ? new Visibility(
                                stable.endOffset(), SnapshotRanges.at(endOffset, stable.aborted()))
                        : stable;
        return super.upload(state, endOffset, believed, committed);
    }

    @Override
    public long logStart(
            RetentionRule rule,
            TierManifest manifest,
            List<SegmentFacts> segments,
            TierState state,
            long stableOffset,
            long nowMs) {
        TierState believed =
                bug == TierBug.BYTES_COUNTED_TWICE
                        ? new TierState(
                                state.logStartOffset(),
                                state.localStartOffset(),
                                Optional.empty(),
                                false)
                        : state;
        return super.logStart(rule, manifest, segments, believed, stableOffset, nowMs);
    }

    @Override
    public boolean continues(
            TierState state, long startOffset, long endOffset, LongFunction<OptionalInt> epochOf) {
        return bug == TierBug.SHORT_LOG_LEADS
                || super.continues(state, startOffset, endOffset, epochOf);
    }

    @Override
    public boolean knowsProducersAt(TierManifest manifest, long offset) {
        return bug == TierBug.PRODUCERS_RESTORED || super.knowsProducersAt(manifest, offset);
    }

    @Override
    public Optional<OffsetAndEpoch> endOfEpoch(
            TierState state, TieredPartitionDecisions.ManifestSource manifest, int epoch)
            throws NotLoadedException {
        return bug == TierBug.LOCAL_EPOCHS_ONLY
                ? Optional.empty()
                : super.endOfEpoch(state, manifest, epoch);
    }
}
