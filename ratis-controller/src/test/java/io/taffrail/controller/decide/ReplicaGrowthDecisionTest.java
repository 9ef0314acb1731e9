// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.tier.BackupPoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests topics that get their replicas when brokers join (P11). */
class ReplicaGrowthDecisionTest {
    private static final TopicId ID = new TopicId(9, 9);
    private static final String MIN_ISR = "min.insync.replicas";

    private History history = new History().brokers(0);

    private void create(int partitions, int wanted) {
        history.apply(
                new MetadataCommand.CreateTopic(
                        ID, History.TOPIC, partitions, 1, new TreeMap<>(), List.of(), wanted));
    }

    /** Restores a topic that had three replicas and a min ISR of two. */
    private CommandResult restore(long endOffset) {
        TopicEntry entry =
                new TopicEntry(
                                ID,
                                History.TOPIC,
                                new TreeMap<>(Map.of(MIN_ISR, "2")),
                                PartitionerType.MURMUR2,
                                1)
                        .withWantedReplicas(3);
        BackupRequest.Partition partition =
                new BackupRequest.Partition(1_000_005, 0, endOffset, 0, Optional.empty());
        BackupPoint point = BackupDecisionsTest.POINT;
        return history.apply(
                new MetadataCommand.ChangeTiers(
                        new TierRequest.Backup(
                                new BackupRequest.Restore(
                                        point,
                                        BackupRequest.Mode.TAKE_OVER,
                                        new UUID(5, 5),
                                        40,
                                        List.of(
                                                new BackupRequest.Topic(
                                                        entry,
                                                        Optional.empty(),
                                                        List.of(partition))),
                                        true))));
    }

    private TopicImage topic() {
        return history.state().image().topic(ID).orElseThrow();
    }

    private CommandResult grow() {
        return history.apply(new MetadataCommand.GrowTopics(2));
    }

    private void inSync(Integer... brokerIds) {
        history.propose(history.proposal(history.partition(), brokerIds));
    }

    private CommandReply.PartitionOutcome reassign(Optional<List<Integer>> target) {
        MetadataCommand.Move move =
                new MetadataCommand.Move(
                        new MetadataCommand.PartitionSelector(History.TOPIC, Optional.empty(), 0),
                        target);
        CommandResult decision =
                history.apply(
                        new MetadataCommand.ReassignPartitions(
                                List.of(move), OptionalLong.empty()));
        return ((CommandReply.Changed) decision.reply()).outcomes().get(0);
    }

    @Test
    void aTopicFollowsTheClusterUpToItsWantedReplicas() {
        create(1, 3);
        assertThat(grow().changes()).isEmpty();

        history.brokers(1);
        grow();
        assertThat(history.partition().effectiveMinIsr())
                .as("writes go on during the copy")
                .isOne();
        inSync(0, 1);
        assertThat(topic().topic().replicationFactor()).isEqualTo(2);

        history.brokers(2, 3);
        grow();
        assertThat(history.partition().target()).hasSize(3);
        assertThat(topic().topic().replicationFactor()).isEqualTo(3);
        assertThat(topic().topic().grows()).isFalse();
    }

    @Test
    void aChosenFactorStays() {
        create(1, 0);
        history.brokers(1, 2);
        assertThat(grow().changes()).isEmpty();
    }

    @Test
    void nothingGrowsWhileNodesOfTheReleaseMayReturn() {
        history = new History(FeatureLevel.GROWING_TOPICS - 1).brokers(0);
        assertThat(restore(0).refusal()).isPresent();
        create(1, 3);
        assertThat(topic().topic().grows()).isFalse();
    }

    @Test
    void deadAndLeavingBrokersGetNoReplica() {
        create(1, 3);
        history.brokers(1, 2);
        history.fence(1);
        history.apply(new MetadataCommand.DecommissionBroker(2, false, OptionalLong.empty()));
        assertThat(grow().changes()).isEmpty();
    }

    @Test
    void onlySoManyPartitionsAreCopiedAtOnce() {
        create(3, 3);
        history.brokers(1, 2);
        grow();
        assertThat(grow().changes()).isEmpty();
        assertThat(topic().partitions()).filteredOn(PartitionEntry::moving).hasSize(2);
        assertThat(topic().lackingReplicas()).isEmpty();

        inSync(0, 1, 2);
        grow();
        assertThat(topic().partitions()).allMatch(each -> each.target().size() == 3);
        assertThat(topic().topic().replicationFactor()).isEqualTo(3);
    }

    @Test
    void anOperatorWhoConfirmsTheReplicasEndsTheGrowth() {
        create(1, 3);
        reassign(Optional.of(List.of(0)));
        history.brokers(1, 2);
        assertThat(grow().changes()).isEmpty();
    }

    @Test
    void aCancelledGrowthDoesNotStartAgain() {
        create(1, 3);
        history.brokers(1);
        grow();
        reassign(Optional.empty());
        assertThat(grow().changes()).isEmpty();
        assertThat(topic().topic().replicationFactor()).isOne();
    }

    @Test
    void aBalanceOnlyDelaysTheGrowth() {
        restore(0);
        history.brokers(1, 2);
        assertThat(reassign(Optional.of(List.of(1))).refusal()).isEmpty();
        assertThat(grow().changes()).isEmpty();
        inSync(0, 1);
        grow();
        assertThat(history.partition().target()).hasSize(3);
    }

    @Test
    void aRestoredTopicGetsItsMinIsrBack() {
        assertThat(restore(0).refusal()).isEmpty();
        assertThat(history.partition().effectiveMinIsr()).isOne();
        assertThat(history.alter(Map.of("retention.ms", "5000")).refusal()).isEmpty();
        assertThat(history.alter(Map.of(MIN_ISR, "3")).refusal()).isPresent();
        assertThat(reassign(Optional.of(List.of(0))).refusal()).isPresent();

        history.brokers(1, 2);
        grow();
        inSync(0, 1, 2);
        assertThat(history.partition().effectiveMinIsr()).isEqualTo(2);
        assertThat(topic().topic().configs()).containsEntry(MIN_ISR, "2");
    }

    @Test
    void aRestoredLogIsFilledBeforeItIsCopied() {
        assertThat(restore(100).refusal()).isEmpty();
        history.brokers(1, 2);
        assertThat(grow().changes()).isEmpty();
    }
}
