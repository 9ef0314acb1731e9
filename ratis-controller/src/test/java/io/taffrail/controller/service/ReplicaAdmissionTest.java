// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.ratis.BrokerCommandTranslator;
import io.taffrail.controller.service.ClusterMaintenanceTest.LocalLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReplicaAdmissionTest {
    private final LocalLog log = new LocalLog();
    private final ReportedLimits reported = new ReportedLimits();
    private final Queue<Runnable> checks = new ArrayDeque<>();
    private final ReplicaAdmission admission =
            new ReplicaAdmission(log, 9, new ReplicaLimits(5, 100), reported, checks::add);

    private void broker(int id, int maxOwn, int maxInCluster) {
        RegisterBroker registration =
                RegisterBroker.newBuilder()
                        .setBrokerId(id)
                        .setIncarnationId(DirectoryIdTranslator.toProto(UUID.randomUUID()))
                        .setMinFeatureLevel(FeatureLevel.MIN)
                        .setMaxFeatureLevel(FeatureLevel.MAX)
                        .addDirectories(
                                DirectoryRegistration.newBuilder()
                                        .setDirectoryId(
                                                DirectoryIdTranslator.toProto(UUID.randomUUID())))
                        .setMaxBrokerReplicas(maxOwn)
                        .setMaxClusterReplicas(maxInCluster)
                        .build();
        reported.report(registration);
        accepted(BrokerCommandTranslator.toModel(registration));
        accepted(
                new MetadataCommand.UnfenceBroker(
                        id, log.state().image().version().index(), log.term()));
    }

    private static MetadataCommand topic(String name, int partitions, int brokerId) {
        return new MetadataCommand.CreateTopic(
                TopicId.random(),
                name,
                0,
                0,
                new TreeMap<>(),
                Collections.nCopies(partitions, List.of(brokerId)));
    }

    private static MetadataCommand move(String topic, Integer... target) {
        return new MetadataCommand.ReassignPartitions(
                List.of(
                        new MetadataCommand.Move(
                                new MetadataCommand.PartitionSelector(topic, Optional.empty(), 0),
                                Optional.of(List.of(target)))),
                OptionalLong.empty());
    }

    private CompletableFuture<AppliedCommand> decided(MetadataCommand command) {
        CompletableFuture<AppliedCommand> result = admission.propose(command);
        while (!checks.isEmpty()) {
            assertThat(checks).as("checks that could run at once").hasSize(1);
            checks.remove().run();
        }
        return result;
    }

    private void accepted(MetadataCommand command) {
        assertThat(decided(command)).isCompleted();
    }

    private void refused(MetadataCommand command, String why) {
        assertThatThrownBy(decided(command)::join)
                .hasMessageContainingAll("FAILED_PRECONDITION", why);
        assertThat(log.proposed).doesNotContain(command);
    }

    @Test
    void aFullBrokerGetsNoReplicaByAnyCommand() {
        broker(1, 2, 100);
        broker(2, 50, 100);
        accepted(topic("a", 2, 1));
        accepted(topic("b", 10, 2));

        String why = "broker.max.replicas is 2 on node 1";
        refused(topic("c", 1, 1), why);
        refused(new MetadataCommand.CreatePartitions("a", Optional.empty(), 3, List.of()), why);
        refused(move("b", 1), why);
        refused(new MetadataCommand.DecommissionBroker(2, false, OptionalLong.empty()), why);
    }

    @Test
    void theSmallestNodeLimitsTheMetadataButNotMoves() {
        broker(1, 50, 100);
        broker(2, 50, 4);
        accepted(topic("a", 4, 1));

        refused(topic("b", 1, 1), "cluster.max.replicas is 4 on node 2");
        refused(move("a", 1, 2), "cluster.max.replicas");
        accepted(move("a", 2));
    }

    @Test
    void simultaneousRequestsShareTheRoom() {
        broker(1, 3, 100);
        CompletableFuture<AppliedCommand> first = admission.propose(topic("a", 2, 1));
        refused(topic("b", 2, 1), "would have 4 replicas");
        assertThat(first).isCompleted();
    }

    @Test
    void aBrokerOfAnOlderVersionHasTheLimitOfTheController() {
        broker(1, 0, 0);
        refused(topic("a", 6, 1), "broker.max.replicas is 5 on node 9");
    }

    @Test
    void groupsMayExceedTheLimitAndDoNotStopOtherBrokers() {
        accepted(new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, List.of()));
        broker(1, 2, 100);
        broker(2, 2, 100);
        accepted(topic(TopicEntry.GROUPS, 32, 1));
        accepted(topic("a", 2, 2));
    }

    @Test
    void aSettingCannotFillTheMetadata() {
        AdministerRequest request =
                AdministerRequest.newBuilder()
                        .setCreateTopic(
                                CreateTopicRequest.newBuilder()
                                        .setTopic("a")
                                        .putConfigs("retention.ms", "0".repeat(100_000)))
                        .build();
        assertThatThrownBy(() ->
                        new TopicRequests(1, 1, TopicId::random)
                                .command(request, MetadataImage.EMPTY))
                .hasMessageContaining("retention.ms has 100000 characters");
    }
}
