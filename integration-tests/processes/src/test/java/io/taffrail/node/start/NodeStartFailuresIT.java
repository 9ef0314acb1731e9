// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.start;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.node.Node;
import io.taffrail.broker.node.NodeEnvironment;
import io.taffrail.broker.node.NodeStartException;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.storage.Mount;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the messages and exit codes of nodes that cannot start. */
@ExtendWith(SharedNode.class)
@Tag("processes")
class NodeStartFailuresIT {
    private static final int FAILED = 1;
    private static final int USAGE = 2;

    @TempDir private Path folder;

    @Test
    void aPortThatIsTakenIsNamed(NodeProcess running) throws Exception {
        assertEnds("port", FAILED, running.api().toString(), "api.listen=" + running.api());
    }

    @Test
    void aKeyThatDoesNotExistIsNamedWithTheOneThatWasMeant() throws Exception {
        String log = assertEnds("keys", USAGE, "data.dirs", "data.dirs=/x", "node.id=minus one");
        assertThat(log).contains("did you mean 'data.dir'?").contains("node.id");
    }

    @Test
    void theDataOfAnotherNodeOrClusterIsLeftAlone(NodeProcess running) throws Exception {
        Path ofNode5 = folder.resolve("node-5");
        try (Node once = startHere("data.dir=" + ofNode5, "node.id=5")) {
            Deadline.await("the node is ready", () -> once.notReadyReasons().isEmpty());
            once.stop();
        }
        assertThat(reason("data.dir=" + ofNode5)).contains("belongs to node 5", "Set node.id to 5");
        assertEnds(
                "cluster",
                FAILED,
                "broker 5 belongs to the cluster",
                "data.dir=" + ofNode5,
                "node.id=5",
                "roles=broker",
                "controllers=0@127.0.0.1:1:" + running.api().port());

        Path raft = ofNode5.resolve("raft");
        Files.move(raft, folder.resolve("raft"));
        assertThat(reason("data.dir=" + ofNode5, "node.id=5")).contains(raft.toString());
    }

    @Test
    void aSecondNodeOnTheSameDataDoesNotStart(NodeProcess running) throws Exception {
        assertThat(reason("data.dir=" + running.data()))
                .contains("is in use: process", running.data().toString());
        assertThat(running.get("/readyz").statusCode()).isEqualTo(200);
    }

    @Test
    void aDataDirectoryThatCannotBeWrittenIsNamed() throws Exception {
        Path data = Files.createDirectories(folder.resolve("read-only/data"));
        try (Mount mount = Mount.tmpfs(data, 1 << 20)) {
            mount.makeReadOnly();
            assertThat(reason("data.dir=" + data))
                    .contains(data.toString())
                    .containsIgnoringCase("read-only file system");
        }
    }

    @Test
    void aFileInPlaceOfTheDataDirectoryIsNamed() throws Exception {
        Path file = Files.writeString(folder.resolve("file"), "no directory");
        assertThat(reason("data.dir=" + file)).contains(file.toString());
    }

    /** Starts a process that cannot run, and returns all that it printed. */
    private String assertEnds(String name, int exitCode, String words, String... sets)
            throws IOException {
        Path its = Files.createDirectories(folder.resolve(name));
        try (NodeProcess node = NodeProcess.prepare(its, sets)) {
            node.launch();
            assertThat(node.awaitEnd()).as(node.log()).isEqualTo(exitCode);
            assertThat(node.log()).contains(words).doesNotContain("\tat ");
            return node.log();
        }
    }

    /**
     * Starts a node that cannot run, and returns the reason that the command would print. Uses this
     * process, because the start of another one takes longer than the rest.
     */
    private static String reason(String... sets) throws Exception {
        try (Node node = startHere(sets)) {
            throw new AssertionError("serves its API on " + node.apiAddress());
        } catch (NodeStartException e) {
            assertThat(e.getMessage()).doesNotContain("\tat ");
            return e.getMessage();
        }
    }

    private static Node startHere(String... sets) throws Exception {
        List<String> all = new ArrayList<>(List.of(sets));
        for (String key : List.of("api", "http", "raft")) {
            all.add(key + ".listen=127.0.0.1:0");
        }
        return Node.start(
                NodeConfig.load(Optional.empty(), Map.of(), all), NodeEnvironment.LOCAL, why -> {});
    }
}
