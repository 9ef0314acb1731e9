// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierMark;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides the tiers of the topics in a recovered cluster (S16). Each tiered topic gets a new tier
 * in the object store, because its states may be old, and because the original cluster may still
 * run if this one comes from a backup. The former tier is only read.
 */
final class TierRecovery {
    private final MetadataImage old;
    private final RecoveryRequest request;

    TierRecovery(MetadataImage old, RecoveryRequest request) {
        this.old = old;
        this.request = request;
    }

    /** Returns the settings of a topic, with tiering turned on if its logs know a tier. */
    TopicEntry withSetting(TopicEntry entry, SurvivingTopic topic) {
        if (missedMark(topic).isEmpty()) {
            return entry;
        }
        Map<String, String> configs = new TreeMap<>(entry.configs());
        configs.put(TopicSetting.REMOTE_STORAGE_ENABLE.key(), "true");
        configs.replace(TopicSetting.CLEANUP_POLICY.key(), TopicSetting.CLEANUP_POLICY.builtIn());
        return entry.withConfigs(configs);
    }

    /** Returns the changes that give a topic its new tier, or none if it is not tiered. */
    List<TierChange> changesFor(SurvivingTopic topic) {
        Optional<TierMark> missed = missedMark(topic);
        Optional<TopicTier> former =
                missed.map(mark ->
                                new TopicTier(
                                        topic.id(), mark.tierId(), List.of(), mark.restoredAs()))
                        .or(() -> old.tiers().of(topic.id()));
        if (former.isEmpty()) {
            return List.of();
        }
        List<TierChange> changes = new ArrayList<>();
        missed.ifPresent(mark -> changes.add(new TierChange.StoreAdopted(mark.storeId())));
        TierId next = TierId.derivedFrom(request.newClusterId() + " " + topic.id());
        changes.add(
                new TierChange.TopicPlaced(
                        former.get()
                                .succeededBy(
                                        next,
                                        topic.partitionCount(),
                                        false,
                                        former.get().restoredAs())));
        for (int partition = 0; partition < topic.partitionCount(); partition++) {
            TierState known =
                    missed.isPresent()
                            ? TierState.NONE
                            : old.tiers().stateOf(topic.id(), partition);
            changes.add(
                    new TierChange.StateChanged(
                            topic.id(),
                            partition,
                            new TierState(
                                    known.logStartOffset(),
                                    known.localStartOffset(),
                                    known.uploaded(),
                                    true)));
        }
        return changes;
    }

    /** Returns the tier of the newest log that has one, if the controller does not know it yet. */
    private Optional<TierMark> missedMark(SurvivingTopic topic) {
        Optional<TierId> known = old.tiers().of(topic.id()).map(TopicTier::tierId);
        return request.survivors().stream()
                .flatMap(broker -> broker.logs().stream())
                .filter(log -> log.partition().topicId().equals(topic.id()))
                .flatMap(log -> log.tier().stream())
                .max(Comparator.comparingLong(TierMark::metadataIndex))
                .filter(mark ->
                        mark.metadataIndex() > old.version().index()
                                && !known.equals(Optional.of(mark.tierId())));
    }
}
