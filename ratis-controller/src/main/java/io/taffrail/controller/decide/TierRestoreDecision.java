// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.List;
import java.util.Optional;

/** Decides the commands that restore a tiered topic from the object store (S14). */
final class TierRestoreDecision {
    private TierRestoreDecision() {}

    static CommandResult decide(DecisionBuilder draft, TierRequest.Restore request) {
        NewPartitionAssignments assignments = new NewPartitionAssignments(draft);
        Optional<LogFailure> refusal =
                PointRestoreDecision.exclusion(draft)
                        .or(() -> conflict(draft.image(), request))
                        .or(() -> mistake(draft, assignments, request));
        if (refusal.isPresent()) {
            return draft.refuse(refusal.get());
        }
        TopicEntry topic = StoredRetention.ofNew(draft, entry(draft, request));
        draft.add(new MetadataChange.TopicChanged(topic));
        draft.add(new TierChange.TopicPlaced(request.tier()));
        if (draft.supports(FeatureLevel.UNDELETE)) {
            // The broker has checked that their deletion has stopped (S7).
            request.tier().former().stream()
                    .map(FormerTier::tierId)
                    .filter(draft.image().tiers().retired()::containsKey)
                    .forEach(id -> draft.add(new TierChange.Forgotten(id)));
        }
        assignments.placeRestored(
                topic,
                request.partitions().stream()
                        .map(state -> state.manifest().map(ObjectName::leaderEpoch).orElse(0))
                        .toList());
        for (int partition = 0; partition < request.partitions().size(); partition++) {
            TierState state = request.partitions().get(partition);

            draft.add(new TierChange.StateChanged(topic.topicId(), partition, state));
        }
        return draft.accept(new CommandReply.Done());
    }

    private static TopicEntry entry(DecisionBuilder draft, TierRequest.Restore request) {
        return ReplicaGrowthDecision.ofNew(
                draft,
                new TopicEntry(
                                request.tier().topicId(),
                                request.name(),
                                request.configs(),
                                PartitionerType.MURMUR2,
                                request.replicationFactor())
                        .withRestoreDowntime(request.downtime()),
                request.wantedReplicas());
    }

    private static Optional<LogFailure> conflict(MetadataImage image, TierRequest.Restore request) {
        return image.topic(request.name())
                .or(() -> image.topic(request.tier().topicId()))
                .map(present ->
                        LogFailure.of(
                                        LogError.TOPIC_EXISTS,
                                        "topic '%s' already exists, so it cannot be restored"
                                                .formatted(present.topic().name()))
                                .inField("topic"));
    }

    private static Optional<LogFailure> mistake(
            DecisionBuilder draft,
            NewPartitionAssignments assignments,
            TierRequest.Restore request) {
        RequestProblems problems = new RequestProblems();
        problems.addUnless(
                draft.supports(FeatureLevel.UNDELETE)
                        || request.tier().former().stream()
                                .limit(1)
                                .noneMatch(former ->
                                        draft.image()
                                                .tiers()
                                                .retired()
                                                .containsKey(former.tierId())),
                "topic",
                "topic '%s' was deleted, and so are its objects".formatted(request.name()));
        problems.addUnless(
                TopicDefaults.isTiered(request.configs()),
                "configs",
                "a restored topic must have remote.storage.enable=true");
        MetadataCommand.CreateTopic creation =
                new MetadataCommand.CreateTopic(
                        request.tier().topicId(),
                        request.name(),
                        request.partitions().size(),
                        request.replicationFactor(),
                        ReplicaGrowthDecision.settingsToCheck(
                                draft, request.configs(), request.wantedReplicas()),
                        List.of());
        return problems.refusal()
                .or(() -> CreateTopicDecision.refusal(draft, assignments, creation));
    }

    static CommandResult takeOver(DecisionBuilder draft, TopicId topicId) {
        Optional<TopicTier> tier =
                draft.image().tiers().of(topicId).filter(found -> !found.former().isEmpty());
        if (tier.isEmpty()) {
            return draft.refuse(
                    LogFailure.of(
                            LogError.UNKNOWN_TOPIC,
                            "there is no restored or recovered topic with the id " + topicId));
        }
        if (!tier.get().takingOver().equals(tier.get())) {
            draft.add(new TierChange.TopicPlaced(tier.get().takingOver()));
        }
        return draft.accept(new CommandReply.Done());
    }
}
