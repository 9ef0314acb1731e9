// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.BackupRequest.Mode;
import io.taffrail.controller.decide.BackupRequest.Restore;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupChange.Awaited;
import io.taffrail.model.tier.BackupChange.Origin;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides one step of restoring a cluster or a deleted topic from a backup, called a recovery point
 * (B11 to B14). It checks for conflicts and creates the topics. While a whole cluster's topics are
 * being created, it refuses other creations and deletions of topics.
 */
final class PointRestoreDecision {
    private static final int NAMED = 5;

    /** Time after which the restore that has announced a topic counts as abandoned. */
    private static final long AWAITED_MS = Duration.ofHours(1).toMillis();

    private PointRestoreDecision() {}

    /** Lets coordinators keep positions and jobs in a topic that does not exist yet (B22). */
    static CommandResult await(DecisionBuilder draft, TopicId topicId) {
        if (!draft.supports(FeatureLevel.WHOLE_UNDELETE)) {
            return draft.refuse(tooLow());
        }
        draft.add(new Awaited(Optional.of(topicId), draft.timeMs()));
        return draft.accept(new CommandReply.Done());
    }

    static void endAbandonedWait(DecisionBuilder draft) {
        Awaited awaited = backups(draft).awaited();
        if (awaited.topicId().isPresent()
                && Math.abs(draft.timeMs() - awaited.sinceMs()) > AWAITED_MS) {
            draft.add(Awaited.NONE);
        }
    }

    private static LogFailure tooLow() {
        return LogFailure.of(
                        LogError.FEATURE_LEVEL_TOO_LOW,
                        "this restore needs feature level %d: upgrade all nodes, then run 'taffrail cluster finalize'"
                                .formatted(FeatureLevel.WHOLE_UNDELETE))
                .with("required", FeatureLevel.WHOLE_UNDELETE);
    }

    /**
     * Returns the refusal of a new or deleted topic while a restore creates its own (B11). Clients
     * repeat their call.
     */
    static Optional<LogFailure> exclusion(DecisionBuilder draft) {
        return draft.image().tiers().backups().isCreating()
                ? Optional.of(
                        LogFailure.of(
                                LogError.LEADER_UNKNOWN,
                                "the cluster is being restored. If that was interrupted, repeat 'taffrail cluster restore'"))
                : Optional.empty();
    }

    static CommandResult decide(DecisionBuilder draft, Restore request) {
        Optional<String> conflict =
                request.mode() == Mode.UNDELETE
                        ? undeleteConflict(draft.image(), request)
                        : clusterConflict(draft.image(), request);
        if (conflict.isPresent()) {
            return draft.refuse(LogFailure.of(LogError.INVALID_CONFIG, conflict.get()));
        }
        if (request.mode() != Mode.UNDELETE && backups(draft).origin().isEmpty()) {
            begin(draft, request);
        }
        // Once all topics were created, a missing one was deleted on purpose.
        boolean creates = request.mode() == Mode.UNDELETE || backups(draft).isCreating();
        NewPartitionAssignments assignments =
                new NewPartitionAssignments(draft); // counts all replicas, so only once
        for (BackupRequest.Topic topic : request.topics()) {
            if (draft.image().topic(topic.entry().topicId()).isPresent()) {
                raiseStarts(draft, request, topic);
            } else if (creates) {
                Optional<LogFailure> refusal = create(draft, assignments, request, topic);
                if (refusal.isPresent()) {
                    return draft.refuse(refusal.get());
                }
            }
        }
        if (request.isLast() && backups(draft).isCreating()) {
            draft.add(
                    new Origin(
                            request.point(),
                            backups(draft).firstProducerId(),
                            request.mode() == Mode.REHEARSAL,
                            OptionalLong.of(draft.timeMs()),
                            false));
        }
        return draft.accept(new CommandReply.Done());
    }

    private static BackupMetadata backups(DecisionBuilder draft) {
        return draft.image().tiers().backups();
    }

    private static Optional<String> undeleteConflict(MetadataImage image, Restore request) {
        BackupMetadata backups = image.tiers().backups();
        if (backups.isCreating() || backups.isRehearsal()) {
            return Optional.of(
                    "a single topic cannot be restored in a rehearsal, or during the restore of a cluster");
        }
        // Only the objects of a committed point that has not expired are safe from deletion (B8).
        return backups.points().containsKey(request.point().number())
                ? Optional.empty()
                : Optional.of(
                        "the cluster no longer keeps the recovery point of "
                                + request.point().time());
    }

    /**
     * Allows one restore in the life of a cluster, because a broker may still have logs with the
     * same topic ids from the first (B12).
     */
    private static Optional<String> clusterConflict(MetadataImage image, Restore request) {
        Optional<Origin> origin = image.tiers().backups().origin();
        if (origin.isPresent()) {
            return origin.filter(from ->
                            !from.point().equals(request.point())
                                    || from.isRehearsal() != (request.mode() == Mode.REHEARSAL))
                    .map(from ->
                            "this cluster has restored the recovery point of %s, %s. To continue that restore, repeat it without --at. For another restore, start a new cluster with empty data directories"
                                    .formatted(
                                            from.point().time(),
                                            from.isRehearsal()
                                                    ? "as a rehearsal"
                                                    : "with --take-over"));
        }
        List<String> topics =
                image.topicIdsByName().keySet().stream()
                        .filter(name -> !TopicEntry.isInternal(name))
                        .toList();
        return topics.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "a restore needs a cluster without topics, but this one has %s%s. Start a new cluster, or delete these topics. To bring back one deleted topic, give --topic"
                                .formatted(
                                        String.join(
                                                ", ",
                                                topics.subList(0, Math.min(NAMED, topics.size()))),
                                        topics.size() > NAMED
                                                ? " and " + (topics.size() - NAMED) + " more"
                                                : ""));
    }

    private static void begin(DecisionBuilder draft, Restore request) {
        // Consumers that wait for the cluster may have created it. They must not begin without
        // their positions.
        draft.image()
                .topic(TopicEntry.GROUPS)
                .ifPresent(groups -> TopicDecision.remove(draft, groups));
        TierDecision.adopt(draft, request.storeId());
        draft.ledger(
                draft.ledger()
                        .withNextProducerId(
                                Math.max(
                                        draft.ledger().nextProducerId(),
                                        request.nextProducerId()
                                                + RecoveryDecision.PRODUCER_ID_MARGIN)));
        draft.add(
                new Origin(
                        request.point(),
                        draft.ledger().nextProducerId(),
                        request.mode() == Mode.REHEARSAL,
                        OptionalLong.empty(),
                        false));
    }

    private static Optional<LogFailure> create(
            DecisionBuilder draft,
            NewPartitionAssignments assignments,
            Restore request,
            BackupRequest.Topic topic) {
        TopicEntry entry =
                StoredRetention.ofNew(
                        draft,
                        ReplicaGrowthDecision.ofNew(
                                draft, topic.entry(), topic.entry().wantedReplicas()));
        if (draft.image().topic(entry.name()).isPresent()) {
            return Optional.of(
                    LogFailure.of(
                                    LogError.TOPIC_EXISTS,
                                    "topic '%s' already exists, so it cannot be restored"
                                            .formatted(entry.name()))
                            .inField("topic"));
        }
        if (topic.copyOf().isPresent() && !draft.supports(FeatureLevel.WHOLE_UNDELETE)) {
            return Optional.of(tooLow());
        }
        if (topic.isAwaited()) {
            if (!backups(draft).awaits(entry.topicId())) {
                return Optional.of(
                        LogFailure.of(
                                LogError.INVALID_CONFIG,
                                "the restore of '%s' was overtaken by another one. Repeat it when that has ended"
                                        .formatted(entry.name())));
            }
            draft.add(Awaited.NONE);
        }
        Optional<LogFailure> refusal =
                CreateTopicDecision.refusal(
                        draft,
                        assignments,
                        new MetadataCommand.CreateTopic(
                                entry.topicId(),
                                entry.name(),
                                topic.partitions().size(),
                                entry.replicationFactor(),
                                ReplicaGrowthDecision.settingsToCheck(
                                        draft, entry.configs(), entry.wantedReplicas()),
                                List.of()));
        if (refusal.isPresent()) {
            return refusal.map(why ->
                    LogFailure.of(
                            why.error(),
                            "topic '%s' cannot be restored: %s"
                                    .formatted(entry.name(), why.message())));
        }
        draft.add(new MetadataChange.TopicChanged(entry));
        topic.tier().ifPresent(tier -> continueTier(draft, owning(draft, request, tier)));
        TierSwitch.follow(draft, entry);
        assignments.placeRestored(
                entry,
                topic.partitions().stream().map(BackupRequest.Partition::leaderEpoch).toList());
        for (int number = 0; number < topic.partitions().size(); number++) {
            if (topic.partitions().get(number).endOffset() > 0) {
                fillFrom(draft, request.point(), topic, number);
            }
        }
        return Optional.empty();
    }

    /**
     * Lets a single topic take over only a tier that this cluster has retired. After a recovery, a
     * point can name a tier that the former cluster still uses (B20).
     */
    private static TopicTier owning(DecisionBuilder draft, Restore request, TopicTier tier) {
        return request.mode() == Mode.UNDELETE
                        && draft.supports(FeatureLevel.POINT_TERMS)
                        && !tier.former().isEmpty()
                        && !draft.image()
                                .tiers()
                                .retired()
                                .containsKey(tier.former().get(0).tierId())
                ? tier.onlyReading()
                : tier;
    }

    private static void continueTier(DecisionBuilder draft, TopicTier tier) {
        draft.add(new TierChange.TopicPlaced(tier));
        tier.owned().stream()
                .filter(draft.image().tiers().retired()::containsKey)
                .forEach(id -> draft.add(new TierChange.Forgotten(id)));
    }

    /**
     * Lets partitions begin after damage that the brokers have met, once an operator accepts that
     * (B10).
     */
    private static void raiseStarts(
            DecisionBuilder draft, Restore request, BackupRequest.Topic topic) {
        backups(draft)
                .unfilledOf(topic.entry().topicId())
                .forEach((number, range) -> {
                    if (range.source().equals(request.point())
                            && range.startOffset() < topic.partitions().get(number).startOffset()) {
                        fillFrom(draft, request.point(), topic, number);
                    }
                });
    }

    private static void fillFrom(
            DecisionBuilder draft, BackupPoint point, BackupRequest.Topic topic, int number) {
        TopicId topicId = topic.entry().topicId();
        BackupRequest.Partition partition = topic.partitions().get(number);
        draft.add(
                new BackupChange.Filling(
                        topicId,
                        number,
                        Optional.of(
                                new PendingRestoreRange(
                                        point,
                                        partition.startOffset(),
                                        partition.endOffset(),
                                        topic.copyOf()))));
        if (topic.tier().isPresent() && draft.image().tiers().of(topicId).isPresent()) {
            draft.add(
                    new TierChange.StateChanged(
                            topicId,
                            number,
                            new TierState(
                                    partition.tierStartOffset(),
                                    partition.startOffset(),
                                    partition.uploaded(),
                                    false)));
        }
    }
}
