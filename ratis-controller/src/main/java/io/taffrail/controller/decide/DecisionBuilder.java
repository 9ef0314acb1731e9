// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.TierChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Collects the changes while one {@link MetadataCommand} is decided, and builds its {@link
 * CommandResult}. The state that it shows includes all changes so far, and a refusal discards them.
 * Used by one thread, for one command.
 */
final class DecisionBuilder {
    private final MetadataVersion at;
    private final ControllerOnlyState before;
    private final List<MetadataChange> changes = new ArrayList<>();
    private MetadataImage image;
    private ControllerOnlyState ledger;

    DecisionBuilder(ControllerState state, MetadataVersion at, long timeMs) {
        this.at = at;
        this.before = state.ledger().atLeast(timeMs);
        this.image = state.image();
        this.ledger = before;
    }

    /** Visitor of replicas. */
    interface ReplicaVisitor {
        void visit(TopicEntry topic, PartitionEntry partition, ReplicaEntry replica);
    }

    MetadataVersion at() {
        return at;
    }

    /**
     * Returns the active controller's time for this command. It is never before the time of an
     * earlier command.
     */
    long timeMs() {
        return before.lastTimeMs();
    }

    MetadataImage image() {
        return image;
    }

    /**
     * Returns whether a feature level is in effect. If not, decisions must be those of the build
     * that had that level. Below {@code FeatureLevel.SERVED} that is for replay only: the log holds
     * commands, which each start decides again, so newer rules would change the cluster's past.
     */
    boolean supports(int featureLevel) {
        return image.featureLevel() >= featureLevel;
    }

    ControllerOnlyState ledger() {
        return ledger;
    }

    void ledger(ControllerOnlyState changed) {
        ledger = changed;
    }

    TopicElectionSettings rules(TopicEntry topic) {
        return TopicElectionSettings.of(topic, ledger.defaults());
    }

    void add(MetadataChange change) {
        image = image.apply(change);
        changes.add(change);
    }

    void add(TierChange change) {
        add(new MetadataChange.TierChanged(change));
    }

    void add(BackupChange change) {
        add(new TierChange.BackupChanged(change));
    }

    void put(BrokerEntry broker) {
        add(new MetadataChange.BrokerChanged(broker));
    }

    /**
     * Changes a partition and runs the election that results from it. Adds nothing if the partition
     * stays the same.
     */
    void change(TopicEntry topic, PartitionEntry partition, Consumer<PartitionChangeBuilder> edit) {
        change(partition, rules(topic), edit);
    }

    /**
     * Runs the election of a partition whose own state has not changed, because a broker or a disk
     * has. Adds nothing if the result is the same.
     */
    void elect(TopicEntry topic, PartitionEntry partition) {
        change(topic, partition, _ -> {}); // every change ends with an election
    }

    /** Changes a partition like {@link #change}, but with an election that may lose records. */
    void changeUncleanly(
            TopicEntry topic, PartitionEntry partition, Consumer<PartitionChangeBuilder> edit) {
        change(
                partition,
                rules(topic).electingUncleanly(),
                edit.andThen(PartitionChangeBuilder::byOperator));
    }

    /** Lets a partition continue without the records that it may have lost. */
    void acceptLoss(TopicEntry topic, PartitionEntry partition) {
        TopicElectionSettings rules = rules(topic).withoutWaiting();
        // Without any log left, the choice of the leader loses nothing more.
        change(
                partition,
                partition.hasLostAllLogs() ? rules.electingUncleanly() : rules,
                PartitionChangeBuilder::acceptLoss);
    }

    private void change(
            PartitionEntry before,
            TopicElectionSettings rules,
            Consumer<PartitionChangeBuilder> edit) {
        PartitionChangeBuilder draft =
                new PartitionChangeBuilder(before, rules, image.featureLevel());
        edit.accept(draft);
        draft.build(new ReplicaEligibility(image, ledger.slow()), ledger)
                .ifPresent(after -> putPartition(before, after));
    }

    private void putPartition(PartitionEntry before, PartitionEntry partition) {
        add(new MetadataChange.PartitionChanged(partition));
        if (before.moving() != partition.moving() && supports(FeatureLevel.ENDING_MOVES)) {
            ledger =
                    partition.moving()
                            ? ledger.withFormerOrder(before)
                            : ledger.withoutFormerOrder(before);
        }
        for (ReplicaEntry replica : before.replicas()) {
            if (partition.replicaOn(replica.brokerId()).isEmpty()) {
                ledger = ledger.withoutSuspect(before, replica.brokerId());
            }
        }
        if (partition.leader().isPresent()) {
            ledger = ledger.withoutSuspects(partition); // suspects follow the leader from now on
        }
    }

    /** Visits every replica on a broker, as it was before the first visit. */
    void forEachReplicaOn(int brokerId, ReplicaVisitor visitor) {
        MetadataImage visited = image;
        for (TopicImage topic : topics(visited)) {
            for (PartitionEntry partition : topic.partitions()) {
                partition
                        .replicaOn(brokerId)
                        .ifPresent(replica -> visitor.visit(topic.topic(), partition, replica));
            }
        }
    }

    /** Returns all topics, sorted by name. */
    List<TopicImage> topics() {
        return topics(image);
    }

    static List<TopicImage> topics(MetadataImage image) {
        return image.topicIdsByName().values().stream()
                .map(id -> image.topic(id).orElseThrow())
                .toList();
    }

    /** Returns the refusal of a command that names an old epoch. */
    static LogFailure staleEpoch(String what, long asked, long current) {
        return LogFailure.of(
                        LogError.STALE_EPOCH,
                        "%s %d is not the current one, %d".formatted(what, asked, current))
                .with("current_epoch", current);
    }

    /** Returns a refusal if the broker is not registered under this epoch. */
    Optional<LogFailure> staleBroker(int brokerId, long brokerEpoch) {
        Optional<BrokerEntry> broker = image.broker(brokerId);
        if (broker.isEmpty()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.STALE_EPOCH, "broker " + brokerId + " is not registered"));
        }
        long current = broker.get().brokerEpoch();
        return current == brokerEpoch
                ? Optional.empty()
                : Optional.of(
                        DecisionBuilder.staleEpoch(
                                "epoch of broker " + brokerId, brokerEpoch, current));
    }

    CommandResult accept(CommandReply reply) {
        return new CommandResult(changes, ledger, reply);
    }

    /** Refuses the command and discards all drafted changes. */
    CommandResult refuse(LogFailure refusal) {
        return new CommandResult(List.of(), before, new CommandReply.Refused(refusal));
    }
}
