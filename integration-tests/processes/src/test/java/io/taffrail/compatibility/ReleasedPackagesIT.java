// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.Credentials;
import io.taffrail.manual.Page;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.SharedNode;
import io.taffrail.node.security.SecuredNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the packages for Python, Go and Node with the released ones. */
@Tag("install")
@Timeout(900)
@ExtendWith(SharedNode.class)
class ReleasedPackagesIT {
    @TempDir private Path copy;

    @ParameterizedTest
    @EnumSource
    void keepsPublicNames(ClientPackage client) throws Exception {
        client.installCurrent(copy);
        client.released().requireAllIn(client.names(copy));
    }

    /**
     * Runs the first example of the released README, which produces and consumes in a group, also
     * with a password.
     */
    @ParameterizedTest
    @EnumSource
    void theReleasedPackageHasTheListedNamesAndWorksWithThisBuild(
            ClientPackage client, NodeProcess node, @TempDir Path other) throws Exception {
        client.install(ReleasedBuild.sources(Release.latest()), copy);
        client.released().requireRecorded(client.names(copy));

        List<String> blocks =
                Page.read(copy.resolve("README.md")).blocks().stream()
                        .filter(block -> !block.language().equals("sh"))
                        .map(Page.Block::code)
                        .toList();
        assertThat(blocks.get(0)).contains("localhost:9650");
        String example = blocks.get(0).replaceAll("orders|billing", "released-" + client);

        assertThat(client.run(copy, example.replace("localhost:9650", node.api().toString())))
                .isEqualTo(blocks.get(1));
        try (SecuredNode secured = SecuredNode.start(other, NodeProcess.SHORT_LIVED)) {
            Credentials user = secured.user("old");
            secured.admin()
                    .alterAccess(
                            AccessChange.add(
                                    AccessRule.parse("token:old", "create", "topic:*"),
                                    AccessRule.parse("token:old", "write", "topic:*"),
                                    AccessRule.parse("token:old", "read", "topic:*"),
                                    AccessRule.parse("token:old", "read", "group:*")))
                    .join();
            assertThat(
                            client.runAs(
                                    user,
                                    secured.process().api().toString(),
                                    copy,
                                    example.replace(
                                            "\"localhost:9650\"",
                                            client == ClientPackage.GO ? "\"\"" : "")))
                    .isEqualTo(blocks.get(1));
        }
    }
}
