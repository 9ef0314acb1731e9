// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.OlderManifestRecords;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.PartitionSurvey;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Looks for records that only a restored topic's former tier has, before the topic takes that tier
 * over. After that, the sweep deletes all objects that the topic does not need, and the former
 * cluster may have uploaded more since the restore (S14). Thread-safe.
 */
record TierTakeOverCheck(TierCatalog bucket, MetadataImage image, TopicTier tier) {
    private static final int NAMED = 3;

    /** Completes with the records that only the former tier has, or empty if there are none. */
    CompletableFuture<Optional<String>> loss() {
        return ParallelStoreRequests.call(
                        formerId(),
                        id -> bucket.partitionsWith(ObjectKey.Kind.DATA, id),
                        bucket.threads())
                .thenCompose(partitions ->
                        ParallelStoreRequests.map(partitions, this::lossIn, bucket.threads()))
                .thenApply(each -> summary(each.stream().flatMap(Optional::stream).toList()));
    }

    private TierId formerId() {
        return tier.former().get(0).tierId();
    }

    private static Optional<String> summary(List<String> losses) {
        if (losses.size() > NAMED) {
            return Optional.of(
                    "%s, and records of %d more partitions"
                            .formatted(
                                    String.join(", ", losses.subList(0, NAMED)),
                                    losses.size() - NAMED));
        }
        return Optional.of(String.join(", ", losses)).filter(text -> !text.isEmpty());
    }

    private Optional<String> lossIn(int partition) throws StoreException {
        PartitionObjects objects = new PartitionObjects(bucket.store(), partition);
        List<TierId> lineage = tier.former().stream().map(FormerTier::tierId).toList();
        PartitionSurvey.Result survey = PartitionSurvey.run(objects, lineage);
        Optional<TierManifest> former =
                survey.found()
                        .filter(found -> ObjectKey.of(found).name().tierId().equals(formerId()));
        if (former.isEmpty()) {
            return Optional.of(
                    "objects of partition %d whose manifest is missing".formatted(partition));
        }
        TierState state = image.tiers().stateOf(tier.topicId(), partition);
        Optional<OlderManifestRecords> older =
                survey.older()
                        .filter(found ->
                                state.outdated() || found.fromOffset() < state.logStartOffset());
        if (older.isPresent() && !sparesFormerTiers(objects, state)) {
            return Optional.of(
                    "the offsets %d to %d of partition %d in an older manifest"
                            .formatted(
                                    older.get().fromOffset(),
                                    older.get().endOffset() - 1,
                                    partition));
        }
        if (state.outdated()) {
            return Optional.empty(); // its leader will begin with that manifest (S16)
        }
        long from = Math.max(former.get().getLogStartOffset(), inheritedEnd(objects, state));
        long end =
                Math.max(former.get().getEnd().getOffset(), survey.intact().getEnd().getOffset());
        return from < end
                ? Optional.of(
                        "the offsets %d to %d of partition %d".formatted(from, end - 1, partition))
                : Optional.empty();
    }

    /** Returns whether the restore has seen to it that sweeps still keep the former objects. */
    private static boolean sparesFormerTiers(PartitionObjects objects, TierState state)
            throws StoreException {
        return !state.outdated()
                && state.uploaded().isPresent()
                && state.logStartOffset()
                        < objects.manifest(state.uploaded().get()).getSweepFormerFromOffset();
    }

    private long inheritedEnd(PartitionObjects objects, TierState state) throws StoreException {
        if (state.uploaded().isEmpty()) {
            return 0;
        }
        ManifestPointer own = state.uploaded().get();
        return own.manifest().tierId().equals(tier.tierId())
                ? objects.manifest(own).getInheritedEndOffset()
                : own.endOffset();
    }
}
