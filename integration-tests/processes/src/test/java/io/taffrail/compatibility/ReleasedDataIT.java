// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.RecordPlace;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.compatibility.ReleasedData.IdempotentProducer;
import io.taffrail.kafka.GatewaySettings;
import io.taffrail.kafka.GatewaySettings.ClusterFiles;
import io.taffrail.kafka.KafkaGateway;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.security.SecuredNode;
import io.taffrail.testsupport.FreePorts;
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
    void theLatestReleaseKeepsGroupsRulesAndQuotas() throws Exception {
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
            try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
                Admin admin = client.admin();
                if (release.hasQueuesAndTiers()) {
                    finalizeWithQueueTierAndAborts(node, admin, release);
                } else if (release.hasTransactions()) {
                    finalizeWithTransactionsAndKafkaGroup(node, admin, release);
                } else {
                    finalizeUpgrade(admin, release);
                }
            }
            assertThat(ReleasedData.records(node))
                    .containsSubsequence(ReleasedData.expectedRecords(release));
            assertThat(producer.send(node, producer.next()).getDuplicate()).isTrue();
        }
    }

    private void finalizeWithQueueTierAndAborts(NodeProcess node, Admin admin, Release release)
            throws Exception {
        RecordedQueue.check(node, admin);
        RecordedQueue.finishDueTasks(release, node, admin);
        RecordedTier.check(node);
        RecordedAborts.check(node);
        Path recorded = folder.resolve("recorded");
        ReleasedData.unpack(release, recorded);
        assertThat(RecordedAborts.files(node.data()))
                .as("the reader has used the recorded ranges, and rebuilt none")
                .isEqualTo(RecordedAborts.files(recorded));

        finalizeWithTransactionsAndKafkaGroup(node, admin, release);

        RecordedQueue.redrive(node, admin);
        RecordedTier.continueUploading(node);
        RecordedAborts.continueWriting(node);
    }

    private static void finalizeWithTransactionsAndKafkaGroup(
            NodeProcess node, Admin admin, Release release) throws Exception {
        try (KafkaGateway gateway =
                KafkaGateway.start(
                        GatewaySettings.onLoopback(List.of(node.api()), ClusterFiles.NONE, 0))) {
            String address = gateway.address().toString();
            RecordedTransactions.check(node);
            KafkaGroup.requireCommitted(address, 1);

            finalizeUpgrade(admin, release);

            RecordedTransactions.check(node);
            RecordedTransactions.commitOpen(node);
            RecordedTransactions.check(node, RecordedTransactions.OPEN);
            assertThat(KafkaGroup.processOne(address)).isEqualTo(1);
            KafkaGroup.requireCommitted(address, 2);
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

    /** Runs without the backdated clock, because that node has no listener for Kafka. */
    @Test
    @Tag("upgrade")
    void aNodeRefusesKafkaListenBelowItsLevel() throws Exception {
        ReleasedData.unpack(Release.THIRD, folder.resolve("data"));
        try (NodeProcess node =
                NodeProcess.prepare(
                        folder, "disk.reserve.bytes=0", "kafka.listen=" + FreePorts.next())) {
            node.launch();
            assertThat(node.awaitEnd()).isNotZero();
            assertThat(node.log()).contains("kafka.listen needs feature level 4");
        }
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
            finalizeUpgrade(node.admin(), release);
            assertThat(GroupsAndRules.processOne(reader, "read-late")).isEqualTo(2);
            GroupsAndRules.continueReading(release, node.client(node.administrator()));
        }
    }

    private static void finalizeUpgrade(Admin admin, Release release) {
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .as("level of the released build")
                .isEqualTo(release.featureLevel());
        if (!release.hasQueuesAndTiers()) {
            NewTopic tiered = NewTopic.named("early").withConfig("remote.storage.enable", "true");
            assertThatThrownBy(() -> TaffrailClient.await(admin.createTopic(tiered)))
                    .hasMessageContaining("remote.storage.enable needs feature level 4");
        }
        TaffrailClient.await(admin.finalizeFeatureLevel(false));
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .isEqualTo(FeatureLevel.MAX);
    }
}
