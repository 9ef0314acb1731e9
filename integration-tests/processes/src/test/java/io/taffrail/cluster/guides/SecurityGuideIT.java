// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/install/security.md, while clients write and read. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("soak") // thirteen starts of a node
class SecurityGuideIT {
    @TempDir private Path folder;
    private GuideShell shell;

    @BeforeEach
    void open() throws IOException {
        shell = new GuideShell(Path.of("../..", "docs/install/security.md"), folder);
        Command.of("sh", "-c", "curl --version").runToInstall();
    }

    @AfterEach
    void close() {
        shell.close();
    }

    @Test
    void securesARunningClusterAndReplacesItsCa() throws Exception {
        shell.next("roll()");
        shell.next("security init");
        try (Workload plain = work("plain", Credentials.NONE)) {
            shell.next("security.mode: accept");
            assertThat(shell.next("acl add"))
                    .contains("allowed by the rule: token:billing admin topic:orders*");
            shell.next("prefer");
            assertWhole(plain);
        }
        try (Workload secured =
                work(
                                "orders",
                                Credentials.NONE
                                        .withCa(folder.resolve("secrets/ca.pem"))
                                        .withTokenFile(folder.resolve("billing.token")))
                        .withGroup()) {
            shell.next("enforce");
            assertThat(shell.next("--profile billing"))
                    .contains(
                            "this node serves only TLS",
                            "token:billing lacks the permission create topic:salaries",
                            "\"audit\":\"refusal\"");
            assertThat(shell.next("security renew")).contains("logs.example.com");
            assertThat(shell.next("--replace")).contains("copy both to each node");
            shell.next("--out new");
            shell.next("new/ca.pem");
            secured.awaitProgress();

            // This node knows only the new CA. It gets ready only if Raft and the API of the others
            // use the new files.
            shell.run("restart 0");
            assertWhole(secured);
        }
        assertThat(shell.hasNext()).as("blocks that no test runs").isFalse();
    }

    private Workload work(String topic, Credentials credentials) {
        String bootstrap =
                Stream.of("9650", "9660", "9670")
                        .map(port -> shell.address(port).toString())
                        .collect(Collectors.joining(","));
        return Workload.begin(
                ClientSettings.of(bootstrap).withCredentials(credentials),
                id -> folder.resolve("data-" + id),
                FaultyCluster.topic(topic, 3, 0));
    }

    private static void assertWhole(Workload workload) throws Exception {
        assertThat(workload.judge()).isEmpty();
        assertThat(workload.failures()).isEmpty();
    }
}
