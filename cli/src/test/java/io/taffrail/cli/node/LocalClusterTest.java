// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalClusterTest {
    private static List<String> settings(String... given) {
        return LocalCluster.withSharedStore(List.of(given), Path.of("/cluster/tier"));
    }

    @Test
    void nodesShareAStoreInTheDirectoryOfTheCluster() {
        assertThat(settings("rack=a")).containsExactly("rack=a", "tier.store=/cluster/tier");
        assertThat(settings("tier.store=")).containsExactly("tier.store=/cluster/tier");
    }

    @Test
    void nodesShareTheStoreThatTheUserNames() {
        assertThat(settings("tier.store = s3://logs")).containsExactly("tier.store=s3://logs");
        assertThat(settings("tier.store=here"))
                .containsExactly("tier.store=" + Path.of("here").toAbsolutePath());
    }
}
