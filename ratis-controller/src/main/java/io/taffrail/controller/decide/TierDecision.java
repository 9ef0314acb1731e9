// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.model.tier.TopicTier;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides the requests of brokers about tiered storage: it adopts an object store, commits the
 * leaders' uploads, and tracks the deletion of topics' folders (tiers) there. It passes restores,
 * take-overs and backups on to their own decisions.
 */
final class TierDecision {
    private TierDecision() {}

    static CommandResult decide(DecisionBuilder draft, TierRequest request) {
        if (request instanceof TierRequest.Backup backup) {
            return BackupDecision.decide(draft, backup.request());
        }
        if (!draft.supports(FeatureLevel.TIERS)) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.FEATURE_LEVEL_TOO_LOW,
                                    "tiered storage needs feature level %d: upgrade all nodes, then run 'taffrail cluster finalize'"
                                            .formatted(FeatureLevel.TIERS))
                            .with("required", FeatureLevel.TIERS));
        }
        if (request instanceof TierRequest.Restore restore) {
            return TierRestoreDecision.decide(draft, restore);
        }
        if (request instanceof TierRequest.TakeOver takeOver) {
            return TierRestoreDecision.takeOver(draft, takeOver.topicId());
        }
        switch (request) {
            case TierRequest.AdoptStore adoption -> adopt(draft, adoption.storeId());
            case TierRequest.Commit commits ->
                    commits.commits().forEach(commit -> commit(draft, commit));
            case TierRequest.BeginDeletion begin -> beginDeletion(draft, begin);
            default -> forget(draft, ((TierRequest.Forget) request).tierId());
        }
        return draft.accept(new CommandReply.Done());
    }

    /**
     * Takes a store, unless a topic or a restore uses the present one. That happens if two
     * operators turn tiering on at once, and all brokers have then found both ids.
     */
    static void adopt(DecisionBuilder draft, UUID storeId) {
        TieredStorageMetadata tiers = draft.image().tiers();
        if (tiers.topics().isEmpty()
                && tiers.backups().unfilled().isEmpty()
                && !tiers.storeId().equals(Optional.of(storeId))) {
            // No broker reaches the former store, so none could ever empty these.
            tiers.retired().keySet().forEach(id -> draft.add(new TierChange.Forgotten(id)));
            tiers.backups().ending().forEach(draft::add);
            draft.add(new TierChange.StoreAdopted(storeId));
        }
    }

    private static void commit(DecisionBuilder draft, TierCommit commit) {
        TierState before = draft.image().tiers().stateOf(commit.topicId(), commit.partition());
        TierState after = commit.applyTo(before);
        if (isOfLeader(draft.image(), commit)
                && continues(commit, before)
                && after.localStartOffset() <= after.uploadedEndOffset() // S4
                && !after.equals(before)) {
            draft.add(new TierChange.StateChanged(commit.topicId(), commit.partition(), after));
        }
    }

    private static boolean isOfLeader(MetadataImage image, TierCommit commit) {
        return image.tiers()
                        .of(commit.topicId())
                        .map(TopicTier::tierId)
                        .equals(Optional.of(commit.tierId()))
                && image.partition(commit.topicId(), commit.partition())
                        .filter(entry ->
                                entry.leader().isPresent()
                                        && entry.leaderEpoch() == commit.leaderEpoch())
                        .isPresent();
    }

    /** Returns whether a new manifest builds on the committed one, or is that one (S3). */
    private static boolean continues(TierCommit commit, TierState state) {
        if (commit.uploaded().isEmpty() || commit.uploaded().equals(state.uploaded())) {
            return true;
        }
        return commit.previous().equals(state.manifest())
                && commit.uploaded().get().endOffset()
                        >= state.uploaded().map(ManifestPointer::endOffset).orElse(0L);
    }

    private static void forget(DecisionBuilder draft, TierId tierId) {
        Long retiredMs = draft.image().tiers().retired().get(tierId);
        if (retiredMs != null
                && draft.timeMs() - retiredMs >= TieredStorageMetadata.RETIREMENT.toMillis()) {
            draft.add(new TierChange.Forgotten(tierId));
        }
    }

    private static void beginDeletion(DecisionBuilder draft, TierRequest.BeginDeletion request) {
        TieredStorageMetadata tiers = draft.image().tiers();
        if (draft.supports(FeatureLevel.UNDELETE)
                && Objects.equals(tiers.retired().get(request.tierId()), request.retiredMs())
                && !tiers.deleting().contains(request.tierId())) {
            draft.add(new TierChange.DeletionBegun(request.tierId()));
        }
    }
}
