// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.SharedNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the packages for Python, Go and Node with the released ones. */
@Tag("clients")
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

    /** Runs the first example of the released README, which produces and consumes in a group. */
    @ParameterizedTest
    @EnumSource
    void theReleasedPackageHasTheListedNamesAndWorksWithThisBuild(
            ClientPackage client, NodeProcess node) throws Exception {
        client.install(ReleasedBuild.sources(Release.latest()), copy);
        client.released().requireRecorded(Release.latest(), client.names(copy));

        List<String> blocks =
                Page.read(copy.resolve("README.md")).blocks().stream()
                        .filter(block -> !block.language().equals("sh"))
                        .map(Page.Block::code)
                        .toList();
        assertThat(blocks.get(0)).contains("localhost:9650");
        String example =
                blocks.get(0)
                        .replace("localhost:9650", node.api().toString())
                        .replaceAll("orders|billing", "released-" + client);
        assertThat(client.run(copy, example)).isEqualTo(blocks.get(1));
    }
}
