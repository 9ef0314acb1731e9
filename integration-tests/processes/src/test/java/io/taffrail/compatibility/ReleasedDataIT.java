// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.RecordPlace;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.compatibility.ReleasedData.IdempotentProducer;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.security.SecuredNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Opens the data directories that the released builds wrote. */
class ReleasedDataIT {
    @TempDir private Path folder;

    @ParameterizedTest
    @EnumSource
    void opensWholeAndTakesNewRecords(Release release) throws Exception {
        ReleasedData.unpack(release, folder.resolve("data"));
        IdempotentProducer producer = IdempotentProducer.read(release);
        try (NodeProcess node =
                NodeProcess.start(folder, ReleasedData.SETTINGS.toArray(String[]::new))) {
            assertThat(ReleasedData.records(node)).isEqualTo(ReleasedData.expectedRecords(release));
            RecordPlace repeated = producer.send(node, producer.next() - 1);
            assertThat(repeated.getDuplicate()).as("the node knows the producer").isTrue();
            assertThat(repeated.getOffset()).isEqualTo(producer.next() - 1);
            RecordPlace added = producer.send(node, producer.next());
            assertThat(added.getDuplicate()).isFalse();
            assertThat(added.getOffset()).isEqualTo(producer.next());
            try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
                finalizeUpgrade(client.admin(), release);
            }
            assertThat(producer.send(node, producer.next()).getDuplicate()).isTrue();
        }
    }

    @Test
    void keepsGroupsRulesAndQuotasAndEnforcesTheRules() throws Exception {
        ReleasedData.unpack(Release.SECOND, folder.resolve("data"));
        try (SecuredNode node =
                SecuredNode.start(
                        folder,
                        NodeProcess.SHORT_LIVED,
                        ReleasedData.SETTINGS.toArray(String[]::new))) {
            GroupsAndRules.check(node.admin());
            TaffrailClient reader = node.client(node.token("early"));
            assertThat(GroupsAndRules.processOne(reader, "read-late")).isEqualTo(1);
            assertThatThrownBy(() -> GroupsAndRules.processOne(reader, "reset-late"))
                    .hasMessageContaining("lacks the permission");
            finalizeUpgrade(node.admin(), Release.SECOND);
            assertThat(GroupsAndRules.processOne(reader, "read-late")).isEqualTo(2);
            GroupsAndRules.continueReading(node.client(node.administrator()));
        }
    }

    private static void finalizeUpgrade(Admin admin, Release release) {
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .as("level of the released build")
                .isEqualTo(release.featureLevel());
        TaffrailClient.await(admin.finalizeFeatureLevel(false));
        assertThat(TaffrailClient.await(admin.describeCluster()).featureLevel())
                .isEqualTo(FeatureLevel.MAX);
    }
}
