// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the blocks of docs/install/three-machines.md and docs/install/users.md on one machine. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("soak") // three nodes, and a JVM for each of a dozen commands
@EnabledOnOs(value = OS.LINUX, disabledReason = "each node has an address of its own on loopback")
class NewClusterGuideIT {
    private static final Path MACHINES = Path.of("../../docs/install/three-machines.md");
    private static final Path USERS = Path.of("../../docs/install/users.md");
    private static final Pattern PORT = Pattern.compile("\\b965[012]\\b");

    private final List<Page.Block> unused = new ArrayList<>();

    @TempDir private Path folder;
    private GuideShell shell;

    @BeforeEach
    void open() throws IOException {
        shell = new GuideShell(MACHINES, folder);
        Command.of("sh", "-c", "openssl version && xxd -v").runToInstall();
        unused.addAll(Page.read(MACHINES).blocks());
        unused.addAll(Page.read(USERS).blocks());
        Files.createDirectory(folder.resolve("etc"));
    }

    @AfterEach
    void close() {
        shell.close();
    }

    @Test
    void anAdministratorStartsASecuredClusterAndAddsUsersWhoMayOnlyRead() throws IOException {
        run("-keyout ca.key");
        // The page adds tokens later. Having them from the start saves a restart of all nodes.
        run("genrsa");
        shell.run("cp jwks.json etc");
        configureNodes(take("yaml", "node.id") + take("yaml", "jwt.issuer"));
        run("systemctl enable");
        // The last line has a duration, which varies.
        assertPrints("cluster health", take("text", "healthy").split("stored", -1)[0]);

        run("/CN=alice");
        assertPrints("--profile alice", take("output", "hello"));
        assertMayNotWrite("cert:alice", "--profile alice");
        assertPrints("acl check", take("output", "allowed by"));

        assertPrints("bob.token", "hello");
        assertMayNotWrite("token:bob", "--token-file bob.token");
        run("quota set");

        assertThat(unused).as("blocks that no test runs").isEmpty();
    }

    /** Makes the three files as the page says, and a {@code systemctl} that starts their nodes. */
    private void configureNodes(String first) throws IOException {
        for (int id = 0; id < 3; id++) {
            Files.writeString(
                    folder.resolve("node-" + id + ".yaml"),
                    first.replace("node.id: 0", "node.id: " + id)
                            .replace("listen: 127.0.0.10", "listen: 127.0.0.1" + id)
                            .replace("/var/lib/taffrail", "data-" + id));
        }
        shell.run(
                """
                systemctl() {
                  for id in 0 1 2; do
                    taffrail server --config node-$id.yaml > node-$id.log 2>&1 &
                  done
                }""");
    }

    /** Allows other lines in between, because the shell also returns stderr. */
    private void assertPrints(String text, String expected) throws IOException {
        assertThat(run(text).lines()).containsSubsequence(expected.lines().toList());
    }

    private void assertMayNotWrite(String principal, String options) throws IOException {
        assertThat(shell.run("taffrail produce orders --message no " + options + " || true"))
                .contains(principal + " lacks the permission write topic:orders");
    }

    private String run(String text) throws IOException {
        return shell.run(take("sh", text));
    }

    /** Returns the one block with the text, with this machine's addresses, folder and user. */
    private String take(String language, String text) {
        List<Page.Block> found =
                unused.stream()
                        .filter(block -> block.language().equals(language))
                        .filter(block -> block.code().contains(text))
                        .toList();
        assertThat(found).as("%s blocks with '%s'", language, text).hasSize(1);
        unused.remove(found.get(0));
        return PORT.matcher(found.get(0).code())
                .replaceAll(port -> "" + shell.address(port.group()).port())
                .replace("10.0.0.", "127.0.0.")
                .replace("/etc/taffrail", folder.resolve("etc").toString())
                .replace("-o taffrail", "-o $(id -u)");
    }
}
