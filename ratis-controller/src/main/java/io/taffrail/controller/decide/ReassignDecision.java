// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.CommandReply.PartitionOutcome;
import io.taffrail.controller.decide.MetadataCommand.Move;
import io.taffrail.controller.decide.MetadataCommand.ReassignPartitions;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicSetting;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decision that starts, replaces and cancels moves of replicas (P11). */
final class ReassignDecision {
    private static final String TARGET = "target";

    private final DecisionBuilder draft;
    private final ReplicaPlacer placer;
    private final Set<TopicId> touched = new LinkedHashSet<>();

    /** Growing topics whose number of replicas the command chooses. */
    private final Set<TopicId> chosen = new LinkedHashSet<>();

    private ReassignDecision(DecisionBuilder draft) {
        this.draft = draft;
        this.placer = new ReplicaPlacer(draft.image());
    }

    static CommandResult decide(DecisionBuilder draft, ReassignPartitions command) {
        MoveDecision.throttle(draft, command.throttle());
        ReassignDecision decision = new ReassignDecision(draft);
        List<PartitionOutcome> outcomes = new ArrayList<>();
        for (Move move : command.moves()) {
            outcomes.add(decision.decide(move));
        }
        decision.chosen.forEach(topicId -> ReplicaGrowthDecision.end(draft, topicId));
        decision.touched.forEach(topicId -> adoptReplicationFactor(draft, topicId));
        return draft.accept(new CommandReply.Changed(outcomes));
    }

    private PartitionOutcome decide(Move move) {
        Optional<PartitionEntry> found = MoveDecision.find(draft, move.partition());
        if (found.isEmpty()) {
            LogFailure unknown = MoveDecision.unknown(draft, move.partition());
            return new PartitionOutcome(
                    move.partition(), Optional.empty(), false, Optional.of(unknown));
        }
        PartitionEntry before = found.get();
        Optional<LogFailure> refusal =
                move.target().isPresent() ? moveTo(before, move.target().get()) : cancel(before);
        PartitionEntry after = MoveDecision.find(draft, move.partition()).orElseThrow();
        if (refusal.isEmpty()
                && topic(before).topic().grows()
                && (move.target().isPresent() || before.moving())
                && choosesReplicas(before, move.target().orElse(after.target()))) {
            chosen.add(before.topicId());
        }
        return new PartitionOutcome(
                move.partition(),
                Optional.of(after),
                !after.leader().equals(before.leader()),
                refusal);
    }

    /**
     * Returns true if a target changes or confirms the number of replicas. A balance does neither.
     */
    private static boolean choosesReplicas(PartitionEntry partition, List<Integer> target) {
        return target.size() != partition.target().size() || target.equals(partition.target());
    }

    private Optional<LogFailure> moveTo(PartitionEntry partition, List<Integer> target) {
        TopicEntry topic = topic(partition).topic();
        if (target.equals(partition.target())) {
            return topic.grows() ? mistake(partition, topic, target) : Optional.empty();
        }
        Optional<LogFailure> mistake = mistake(partition, topic, target);
        List<Integer> dropped =
                partition.adding().stream().filter(id -> !target.contains(id)).toList();
        Optional<LogFailure> refusal = mistake.or(() -> tooFewLeft(partition, dropped));
        if (refusal.isEmpty()) {
            new PartitionMove(draft, placer).moveTo(topic, partition, target);
            touched.add(topic.topicId());
        }
        return refusal;
    }

    private Optional<LogFailure> mistake(
            PartitionEntry partition, TopicEntry topic, List<Integer> target) {
        RequestProblems problems = new RequestProblems();
        problems.addUnless(
                !target.isEmpty(),
                TARGET,
                "the target is empty, but a partition needs at least one replica");
        problems.addUnless(
                new HashSet<>(target).size() == target.size(),
                TARGET,
                "the target contains a broker twice: " + target);
        for (int brokerId : target) {
            if (partition.replicaOn(brokerId).isEmpty()) {
                problems.addUnless(
                        mayBeAdded(brokerId),
                        TARGET,
                        "broker "
                                + brokerId
                                + " cannot take a replica: it is not registered, has no working"
                                + " disk, or is being decommissioned");
            }
        }
        String key = TopicSetting.MIN_INSYNC_REPLICAS.key();
        int configured = ownMinIsr(draft, topic);
        problems.addUnless(
                target.isEmpty()
                        || configured <= target.size()
                        || (topic.grows() && !choosesReplicas(partition, target)),
                TARGET,
                key
                        + " is "
                        + configured
                        + ", but the target has only "
                        + target.size()
                        + " replicas");
        return problems.refusal();
    }

    private boolean mayBeAdded(int brokerId) {
        return placer.canHold(brokerId)
                && draft.image().broker(brokerId).filter(BrokerEntry::decommissioning).isEmpty();
    }

    private Optional<LogFailure> cancel(PartitionEntry partition) {
        if (!partition.moving()) {
            return Optional.empty();
        }
        Optional<LogFailure> refusal = tooFewLeft(partition, partition.adding());
        if (refusal.isEmpty()) {
            new PartitionMove(draft, placer).cancel(topic(partition).topic(), partition);
            touched.add(partition.topicId());
        }
        return refusal;
    }

    /**
     * Refuses to remove the replicas {@code dropped} if too few others hold every committed record
     * (P11). The others must be as many as the min ISR, or as many as hold the records now if that
     * is fewer. There must be at least one: if none is known to hold them, the dropped replicas may
     * be the last that do.
     */
    static Optional<LogFailure> tooFewLeft(PartitionEntry partition, List<Integer> dropped) {
        Set<Integer> complete = new HashSet<>(partition.isr());
        complete.addAll(partition.elr());
        int least = Math.max(1, Math.min(partition.effectiveMinIsr(), complete.size()));
        complete.removeAll(dropped);
        if (dropped.isEmpty() || complete.size() >= least) {
            return Optional.empty();
        }
        return Optional.of(
                LogFailure.of(
                                LogError.INVALID_CONFIG,
                                String.format(
                                        "brokers %s, which the move in progress adds, are still needed: %s."
                                                + " Try again when more of the other replicas are in sync",
                                        dropped,
                                        complete.isEmpty()
                                                ? "no other replica is known to have every committed record"
                                                : "only brokers "
                                                        + complete
                                                        + " are also known to have every committed record,"
                                                        + " fewer than min.insync.replicas requires"))
                        .withIds("needed_broker_ids", dropped));
    }

    /**
     * Sets the replication factor to the number of replicas that all present partitions will have,
     * so that new partitions get the same number. If they differ, the factor does not fall, and
     * those with fewer replicas show as a problem. The same holds if a cancellation leaves fewer
     * replicas than the topic's min.insync.replicas.
     */
    static void adoptReplicationFactor(DecisionBuilder draft, TopicId topicId) {
        TopicImage topic = draft.image().topic(topicId).orElseThrow();
        IntSummaryStatistics counts =
                topic.partitions().stream()
                        .mapToInt(each -> each.target().size())
                        .summaryStatistics();
        int factor = counts.getMin();
        int present = topic.topic().replicationFactor();
        boolean common = factor == counts.getMax();
        boolean adopts =
                draft.supports(FeatureLevel.ENDING_MOVES)
                        ? factor > present || (common && factor >= ownMinIsr(draft, topic.topic()))
                        : common;
        if (adopts && factor != present) {
            draft.add(new MetadataChange.TopicChanged(topic.topic().withReplicationFactor(factor)));
        }
    }

    private TopicImage topic(PartitionEntry partition) {
        return draft.image().topic(partition.topicId()).orElseThrow();
    }

    /** Returns the topic's own min.insync.replicas, or 0. An empty value means a majority. */
    static int ownMinIsr(DecisionBuilder draft, TopicEntry topic) {
        String value = topic.configs().getOrDefault(TopicSetting.MIN_INSYNC_REPLICAS.key(), "0");
        // Controllers of lower levels fail on an empty value and skip the command. All must do
        // alike.
        return value.isEmpty() && draft.supports(FeatureLevel.ENDING_MOVES)
                ? 0
                : Integer.parseInt(value);
    }
}
