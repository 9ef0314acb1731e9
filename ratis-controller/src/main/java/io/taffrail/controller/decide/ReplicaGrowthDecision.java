// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.placement.BalancePlan.Assignment;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.controller.placement.ReplicationFactorPlan;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MoveObstacles;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicSetting;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Adds replicas to topics that have fewer than they want, because there were too few brokers when
 * they were created or restored (P11). It also records the wanted number for a new topic.
 *
 * <p>It skips partitions that move, have no leader, or wait for the records of a restore. The
 * topic's replication factor rises once all partitions have their new target.
 */
final class ReplicaGrowthDecision {
    private static final String MIN_ISR = TopicSetting.MIN_INSYNC_REPLICAS.key();

    private ReplicaGrowthDecision() {}

    /** Returns a new or restored topic as the cluster stores it. */
    static TopicEntry ofNew(DecisionBuilder draft, TopicEntry topic, int wantedReplicas) {
        return topic.withWantedReplicas(
                draft.supports(FeatureLevel.GROWING_TOPICS) ? wantedReplicas : 0);
    }

    /**
     * Returns the settings that must fit the present replicas. A restored topic keeps a min ISR
     * that fits only the replicas that it will get (P8).
     */
    static SortedMap<String, String> settingsToCheck(
            DecisionBuilder draft, SortedMap<String, String> own, int wantedReplicas) {
        SortedMap<String, String> configs = new TreeMap<>(own);
        String minIsr = configs.getOrDefault(MIN_ISR, "");
        if (draft.supports(FeatureLevel.GROWING_TOPICS)
                && !minIsr.isEmpty()
                && TopicSetting.MIN_INSYNC_REPLICAS.problemWith(minIsr).isEmpty()
                && Integer.parseInt(minIsr) <= wantedReplicas) {
            configs.remove(MIN_ISR);
        }
        return configs;
    }

    static CommandResult decide(DecisionBuilder draft, MetadataCommand.GrowTopics command) {
        List<TopicImage> growing =
                draft.topics().stream().filter(each -> each.topic().grows()).toList();
        if (growing.isEmpty() || draft.image().tiers().backups().isCreating()) {
            return draft.accept(new CommandReply.Done());
        }
        ReplicaPlacer placer = new ReplicaPlacer(draft.image());
        long turns = command.maxMoves() - movesInProgress(draft.image());
        for (TopicImage topic : growing) {
            int factor = Math.min(topic.topic().wantedReplicas(), placer.takers());
            List<PartitionEntry> next =
                    topic.partitions().stream()
                            .filter(each ->
                                    each.target().size() < factor && canGrow(each, draft.image()))
                            .limit(Math.max(0, turns))
                            .toList();
            if (!next.isEmpty()) {
                turns -= grow(new PartitionMove(draft, placer), topic, next, factor);
            }
        }
        return draft.accept(new CommandReply.Done());
    }

    /** Counts the moves of all topics. Stalled ones must not block the others. */
    private static long movesInProgress(MetadataImage image) {
        return DecisionBuilder.topics(image).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(each -> each.moving() && !MoveObstacles.isStalled(each, image))
                .count();
    }

    /** Lets another move end first, and a restored log get its records. */
    private static boolean canGrow(PartitionEntry partition, MetadataImage image) {
        return !partition.moving()
                && partition.leader().isPresent()
                && image.tiers()
                        .backups()
                        .unfilledOf(partition.topicId(), partition.partition())
                        .isEmpty();
    }

    /** Returns the number of moves that have started. */
    private static int grow(
            PartitionMove moving, TopicImage topic, List<PartitionEntry> partitions, int factor) {
        TopicId topicId = topic.topic().topicId();
        List<Assignment> plan =
                ReplicationFactorPlan.of(
                                moving.draft().image(),
                                MeasuredSizes.NONE,
                                topicId,
                                partitions,
                                factor)
                        .map(ReplicationFactorPlan::assignments)
                        .orElse(List.of());
        for (Assignment each : plan) {
            moving.moveTo(
                    topic.topic(), topic.partitions().get(each.partition()), each.brokerIds());
        }
        ReassignDecision.adoptReplicationFactor(moving.draft(), topicId);
        return plan.size();
    }

    /**
     * Ends the growth of a topic, because an operator has chosen its replicas. If they are fewer
     * than its min ISR, the replication factor rises to that, so that health names the partitions.
     */
    static void end(DecisionBuilder draft, TopicId topicId) {
        TopicEntry topic = draft.image().topic(topicId).orElseThrow().topic();
        int factor = Math.max(topic.replicationFactor(), ReassignDecision.ownMinIsr(draft, topic));
        draft.add(
                new MetadataChange.TopicChanged(
                        topic.withReplicationFactor(factor).withWantedReplicas(0)));
    }
}
