// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.RecordPlace;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.compatibility.ReleasedData.IdempotentProducer;
import io.taffrail.kafka.GatewaySettings;
import io.taffrail.kafka.GatewaySettings.ClusterFiles;
import io.taffrail.kafka.KafkaGateway;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.node.security.SecuredNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the data directories that the released builds wrote. Each case starts a node, so those of
 * the earlier releases are in the suite {@code upgrade}.
 */
class ReleasedDataIT {
    @TempDir private Path folder;

    static List<Release> earlierReleases() {
        return Stream.of(Release.values()).filter(each -> each != Release.latest()).toList();
    }

    static List<Release> earlierReleasesWithGroups() {
        return earlierReleases().stream().filter(Release::hasGroupsAndRules).toList();
    }

    @Test
    void theLatestReleaseOpensWholeAndTakesNewRecords() throws Exception {
        opensWholeAndTakesNewRecords(Release.latest());
    }

    @Test
    void theLatestReleaseKeepsGroupsUsersRulesAndQuotas() throws Exception {
        keepsGroupsRulesAndQuotasAndEnforcesTheRules(Release.latest());
    }

    @ParameterizedTest
    @MethodSource("earlierReleases")
    @Tag("upgrade")
    void opensWholeAndTakesNewRecords(Release release) throws Exception {
        ReleasedData.unpack(release, folder.resolve("data"));
        IdempotentProducer producer = IdempotentProducer.read(release);
        try (NodeProcess node = ReleasedData.prepareNode(release, folder, List.of())) {
            node.start();
            assertThat(ReleasedData.records(node)).isEqualTo(ReleasedData.expectedRecords(release));
            RecordPlace repeated = producer.send(node, producer.next() - 1);
            assertThat(repeated.getDuplicate()).as("the node knows the producer").isTrue();
            assertThat(repeated.getOffset()).isEqualTo(producer.next() - 1);
            RecordPlace added = producer.send(node, producer.next());
            assertThat(added.getDuplicate()).isFalse();
            assertThat(added.getOffset()).isEqualTo(producer.next());
            try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                    KafkaGateway gateway = gatewayOf(node)) {
                check(release, node, client.admin(), gateway.address());
                finalizeUpgrade(client.admin(), release);
                continueWork(release, node, client.admin(), gateway.address());
            }
            assertThat(ReleasedData.records(node))
                    .containsSubsequence(ReleasedData.expectedRecords(release));
            assertThat(producer.send(node, producer.next()).getDuplicate()).isTrue();
        }
    }

    private static KafkaGateway gatewayOf(NodeProcess node) throws IOException {
        return KafkaGateway.start(
                GatewaySettings.onLoopback(List.of(node.api()), ClusterFiles.NONE, 0));
    }

    /** Checks the data as the start of the node has left it. */
    private void check(Release release, NodeProcess node, Admin admin, HostPort gateway)
            throws Exception {
        if (release.hasQueuesAndTiers()) {
            RecordedQueue.check(node, admin);
            RecordedQueue.finishDueTasks(release, node, admin);
            RecordedTier.check(node);
            RecordedAborts.check(node);
            Path recorded = folder.resolve("recorded");
            ReleasedData.unpack(release, recorded);
            assertThat(RecordedAborts.files(node.data()))
                    .as("the reader has used the recorded ranges, and rebuilt none")
                    .isEqualTo(RecordedAborts.files(recorded));
        }
        if (release.hasTransactions()) {
            RecordedTransactions.check(node);
            KafkaGroup.requireCommitted(gateway.toString(), 1);
        }
        if (release.hasUsersAndBackups()) {
            RecordedJobs.check(admin);
            KafkaTransactions.check(gateway);
            RecordedTombstone.check(node);
            RecordedBackups.check(node);
        }
    }

    /** Ends what the released build has left open, and adds to its data. */
    private static void continueWork(
            Release release, NodeProcess node, Admin admin, HostPort gateway) throws Exception {
        if (release.hasTransactions()) {
            RecordedTransactions.check(node);
            RecordedTransactions.commitOpen(node);
            RecordedTransactions.check(node, RecordedTransactions.OPEN);
            assertThat(KafkaGroup.processOne(gateway.toString())).isEqualTo(1);
            KafkaGroup.requireCommitted(gateway.toString(), 2);
        }
        if (release.hasQueuesAndTiers()) {
            RecordedQueue.redrive(node, admin);
            RecordedTier.continueUploading(node);
            RecordedAborts.continueWriting(node);
        }
        if (release.hasUsersAndBackups()) {
            RecordedJobs.run(node, admin);
            KafkaTransactions.endOpenOnes(gateway);
            RecordedBackups.restoreDeletedTopicAndContinue(node);
        }
    }

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    @Tag("upgrade")
    void compactionKeepsATombstoneThatIsNotOldEnough(Release release) throws Exception {
        ReleasedData.unpack(release, folder.resolve("data"));
        List<String> compacting = List.of("compaction.interval.ms=100");
        try (NodeProcess node = ReleasedData.prepareNode(release, folder, compacting)) {

            node.start();
            RecordedTombstone.compactAgain(node);
        }
    }

    /** A new node gets nothing but the store. */
    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    @Tag("upgrade")
    void aNewClusterRestoresTheLastRecoveryPoint(Release release) throws Exception {
        Path lost = folder.resolve("lost");
        ReleasedData.unpack(release, lost);
        List<String> store = List.of("tier.store=" + RecordedTier.store(lost));
        try (NodeProcess node = ReleasedData.prepareNode(release, folder, store)) {
            node.start();
            RecordedBackups.takeOver(node);

            assertThat(ReleasedData.records(node)).isEqualTo(ReleasedData.expectedRecords(release));
            assertThat(ReleasedData.values(node, RecordedTransactions.TOPIC))
                    .isEqualTo(RecordedTransactions.IN_SEGMENTS);
            RecordedAborts.check(node);
            RecordedAborts.requireCommitted(node, RecordedTier.TOPIC, RecordedAborts.ROUNDS);
            RecordedTombstone.check(node);
            try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                    KafkaGateway gateway = gatewayOf(node);
                    NodeChannel channel = NodeChannel.to(node)) {
                GroupsAndRules.check(release, client.admin());
                RecordedUsers.check(client.admin(), channel.channel());
                RecordedJobs.check(client.admin());
                RecordedJobs.run(node, client.admin());
                KafkaTransactions.requireOpenOnesAborted(gateway.address());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "THIRD")
    void theSegmentsLackAcknowledgedRecordsWithoutTheJournal(Release release) throws Exception {
        ReleasedData.unpack(release, folder);
        Files.delete(folder.resolve("journal"));
        Path log = ReleasedJson.log(folder, RecordedTransactions.TOPIC);

        assertThat(ReleasedJsonIT.runHere(List.of("log", "cat", log.toString())).out().lines())
                .containsExactlyElementsOf(RecordedTransactions.IN_SEGMENTS);
    }

    @ParameterizedTest
    @MethodSource("earlierReleasesWithGroups")
    @Tag("upgrade")
    void keepsGroupsRulesAndQuotasAndEnforcesTheRules(Release release) throws Exception {
        ReleasedData.unpack(release, folder.resolve("data"));
        try (SecuredNode node =
                SecuredNode.start(
                        folder, sets -> ReleasedData.prepareNode(release, folder, sets))) {
            GroupsAndRules.check(release, node.admin());
            TaffrailClient reader = node.client(node.token("early"));
            assertThat(GroupsAndRules.processOne(reader, "read-late")).isEqualTo(1);
            assertThatThrownBy(() -> GroupsAndRules.processOne(reader, "reset-late"))
                    .hasMessageContaining("lacks the permission");
            if (release.hasUsersAndBackups()) {
                RecordedUsers.check(node.admin(), node.channel(node.administrator()));
                RecordedUsers.signIn(node, folder);
                RecordedUsers.addAcls(node.admin());
            }
            finalizeUpgrade(node.admin(), release);
            assertThat(GroupsAndRules.processOne(reader, "read-late")).isEqualTo(2);
            GroupsAndRules.continueReading(release, node.client(node.administrator()));
        }
    }

    private static void finalizeUpgrade(Admin admin, Release release) {
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .as("level after the start")
                .isEqualTo(Math.max(release.featureLevel(), FeatureLevel.SERVED));
        TaffrailClient.await(admin.finalizeFeatureLevel(false));
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .isEqualTo(FeatureLevel.MAX);
    }
}
