// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.node.Taffrail.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@code produce} and {@code consume} do not change a file of lines. */
@ExtendWith(SharedNode.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("processes")
class FileRoundTripIT {
    private static final long BYTES = 6_000_000;
    private static final long SOAK_BYTES = 1_000_000_000;
    private static final Pattern OPENED =
            Pattern.compile("replicas are open.* (\\d+) bytes verified");

    private Path folder;
    private Path file;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        file = write("lines.txt", BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void comesOutAsItWentIn(String compression, NodeProcess node) throws Exception {
        Taffrail taffrail = new Taffrail(folder, node.api());
        String topic = createTopic("lines-" + compression, node);
        taffrail.runHere("produce", topic, file.toString(), "--compression", compression)
                .requireDone();
        assertEqual(taffrail.runHere("consume", topic, "--until-end"), file);
    }

    @Test
    @Tag("soak")
    void comesOutAfterAKillAndAfterAnOrderlyStop() throws Exception {
        try (NodeProcess node = NodeProcess.start(folder)) {
            Taffrail taffrail = new Taffrail(folder, node.api());
            String topic = createTopic("restarted", node);
            taffrail.run("produce", topic, file.toString(), "--compression", "lz4").requireDone();
            node.kill();
            node.start();
            assertThat(verifiedBytes(node)).isPositive();
            assertEqual(taffrail.runHere("consume", topic, "--until-end"), file);

            assertThat(node.terminate()).isZero();
            assertThat(node.log()).containsPattern("stopped: \\d+ logs are closed");
            assertThat(node.data().resolve("clean-shutdown")).exists();
            node.start();
            assertThat(node.data().resolve("clean-shutdown")).doesNotExist();
            assertThat(verifiedBytes(node)).isZero();
            assertEqual(taffrail.runHere("consume", topic, "--until-end"), file);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    @Tag("soak")
    void comesOutWhenItIsAGigabyte(String compression, NodeProcess node) throws Exception {
        Taffrail taffrail = new Taffrail(folder, node.api());
        String topic = createTopic("large-lines-" + compression, node);
        Path large = write("large-" + compression, SOAK_BYTES);
        taffrail.run("produce", topic, large.toString(), "--compression", compression)
                .requireDone();
        assertEqual(taffrail.run("consume", topic, "--until-end"), large);
        Files.delete(large);
    }

    private Path write(String name, long bytes) throws IOException {
        Path written = folder.resolve(name);
        SampleFile.write(written, bytes, bytes);
        return written;
    }

    /** Returns how many bytes of the logs the last start of a node has verified. */
    private static long verifiedBytes(NodeProcess node) throws IOException {
        Matcher opened = OPENED.matcher(node.log());
        assertThat(opened.find()).as("%s in %s", OPENED, node.log()).isTrue();
        return Long.parseLong(opened.group(1));
    }

    private static String createTopic(String topic, NodeProcess node) {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            TaffrailClient.await(client.admin().createTopic(NewTopic.named(topic)));
        }
        return topic;
    }

    /** Compares output with a file. {@code consume} writes a newline after the last line, too. */
    private void assertEqual(Outcome outcome, Path lines) throws Exception {
        Path out = outcome.requireDone().outFile();
        Path expected = folder.resolve("expected");
        Files.copy(lines, expected);
        Files.writeString(expected, "\n", StandardOpenOption.APPEND);
        assertThat(Files.mismatch(expected, out)).as("first byte that differs").isEqualTo(-1);
        Files.delete(expected);
        Files.delete(out);
    }
}
