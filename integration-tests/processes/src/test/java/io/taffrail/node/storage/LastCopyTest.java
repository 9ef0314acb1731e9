// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import io.taffrail.kafka.GatewaySettings;
import io.taffrail.kafka.KafkaGateway;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hurts the files of a single node, and follows the advice of {@code cluster health}. */
@Tag("processes")
class LastCopyTest {
    private final SimulatedDisk disk = new SimulatedDisk(1);

    @TempDir private Path data;
    private SimulatedDiskNode node;

    @BeforeEach
    void start() throws Exception {
        node = new SimulatedDiskNode(disk, data, "checkpoint.interval.ms=3600000");
        node.start();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void aLostJournalIsAProblemUntilAnOperatorAcceptsIt() throws Exception {
        fill("waits", "wait");
        fill("goes-on", "last-leader");
        node.cutPower(PowerCut.DROP_ALL_UNSYNCED);
        disk.deleteQuietly(data.resolve("journal"));
        node.start();
        node.stop();
        assertThat(isMarkedAsShort("waits")).isTrue();
        assertThat(isMarkedAsShort("goes-on")).isFalse();
        node.start();

        assertThat(run(0, "cluster accept-loss --all --dry-run"))
                .containsPattern("waits-0 +no complete replica +0 +from \\d")
                .containsPattern("goes-on-0 +short log +0 +from \\d");
        assertThat(run(1, "cluster health"))
                .contains(
                        "accept-loss --topic waits",
                        "goes-on-0 from offset",
                        "1 partition without a leader");
        run(2, "cluster accept-loss");
        run(1, "cluster accept-loss --topic unknown");
        run(1, "cluster accept-loss --topic waits --partition 1");

        run(0, "cluster accept-loss --topic waits --partition 0");
        run(0, "produce waits --message next");
        assertThat(run(1, "cluster health")).contains("goes-on-0").doesNotContain("waits");
        assertThat(run(0, "cluster accept-loss --all -o json")).contains("LOSS_CAUSE_SHORT_LOG");
        assertThat(run(0, "cluster health")).doesNotContain("notice");

        disk.failNext(
                Operation.matching(Operation.Kind.FORCE, "journal"), new IOException("bad sector"));
        fill("later", "wait");
        assertThat(run(0, "cluster health")).contains("notice: the journal of broker 0 has failed");
    }

    @Test
    void oneCommandRemovesTheDamageOfATopicAndOfTheGroups() throws Exception {
        fill("orders", "wait");
        fill("gone", "wait");
        run(0, "group reset billing --topic orders --to 2");
        run(0, "group reset billing --topic orders --to 0");
        run(0, "consume gone --group readers --until-end");
        Path gone = segmentWith("gone", "first").getParent();
        node.stop();
        damage("orders", "second");
        damage("__groups", "billing");
        disk.rename(gone, data.resolve("moved-away"));
        node.start();

        assertThat(run(1, "cluster health"))
                .contains("2 partitions whose last replica is damaged", "accept-loss --all")
                .doesNotContain("sends the data again");
        assertThat(run(0, "cluster accept-loss --topic gone"))
                .containsPattern("gone-0 +no complete replica +0 +from 0");
        run(0, "produce gone --message next --timeout 10");

        assertThat(run(0, "cluster accept-loss --all --dry-run"))
                .containsPattern("orders-0 +damaged log +0 +1 to 1");
        Matcher row =
                Pattern.compile("orders-0 +damaged log +0 +1 to 1 +(\\S+)")
                        .matcher(run(0, "cluster accept-loss --all"));
        assertThat(row.find()).isTrue();
        assertThat(text(Path.of(row.group(1)))).contains("econd");
        run(0, "cluster health");
        run(0, "produce orders --message next");
        assertThat(run(0, "consume orders --until-end")).contains("first\nthird\nnext\n");
        assertThat(run(0, "consume orders --group billing --until-end"))
                .contains("third\nnext\n")
                .doesNotContain("first");
        assertThat(run(0, "group describe readers -o json").replace(" ", ""))
                .as("the lag of a position whose offset is used again")
                .contains("\"lagRecords\":\"1\"");
        assertThat(committedThroughGateway("readers", "gone")).isZero();
    }

    @Test
    void readersAndTheOperatorLearnWhatAShortenedLogLacks() throws Exception {
        fill("short", "wait");
        Path segment = segmentWith("short", "first");
        node.stop();
        disk.truncateQuietly(segment, text(segment).indexOf("first") + "first".length());
        node.start();

        assertThat(run(1, "consume short --until-end")).contains("first\n", "offset 1");
        assertThat(run(0, "cluster accept-loss --all"))
                .containsOnlyOnce("short-0  ")
                .contains("1 to 2");
        run(0, "consume short --until-end");
    }

    @Test
    void aLogThatHasLostEveryClaimAboutItsEndWaitsForAnOperator() throws Exception {
        List<Path> segments = new ArrayList<>();
        for (String topic : List.of("zeroed", "bare", "shortened")) {
            fill(topic, "wait");
            segments.add(segmentWith(topic, "first"));
        }
        node.stop(); // empties the journal, whose replay would notice the loss
        node.start();
        node.cutPower(PowerCut.DROP_ALL_UNSYNCED);
        for (Path segment : segments) {
            for (Path file : disk.list(segment.getParent())) {
                if (file.equals(segments.get(2))) {
                    disk.truncateQuietly(file, text(file).indexOf("first") + "first".length());
                } else if (file.equals(segment) || segment.equals(segments.get(0))) {
                    disk.truncateQuietly(file, 0);
                } else {
                    disk.deleteQuietly(file);
                }
            }
        }
        node.start();

        assertThat(run(1, "cluster health")).contains("zeroed-0", "bare-0", "shortened-0");
        run(0, "cluster accept-loss --all");
        assertThat(run(0, "consume shortened --until-end")).contains("first\n");
    }

    private long committedThroughGateway(String group, String topic) throws Exception {
        try (KafkaGateway gateway =
                        KafkaGateway.start(
                                GatewaySettings.onLoopback(
                                        List.of(node.api()),
                                        GatewaySettings.ClusterFiles.NONE,
                                        0));
                Admin kafka =
                        Admin.create(Map.of("bootstrap.servers", gateway.address().toString()))) {
            return kafka.listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(new TopicPartition(topic, 0))
                    .offset();
        }
    }

    private boolean isMarkedAsShort(String topic) throws IOException {
        return LossSuspicion.lossIn(disk, segmentWith(topic, "first").getParent()).isPresent();
    }

    private void fill(String topic, String recovery) {
        run(0, "topic create " + topic + " --partitions 1 --config recovery=" + recovery);
        for (String value : List.of("first", "second", "third")) {
            run(0, "produce " + topic + " --message " + value);
        }
    }

    /** Changes a bit of a word. Deletes the checkpoint, so that the next start verifies the log. */
    private void damage(String topic, String word) throws IOException {
        Path segment = segmentWith(topic, word);
        disk.flipBit(segment, text(segment).lastIndexOf(word), 0);
        disk.deleteQuietly(segment.resolveSibling(LogCheckpointFile.FILE_NAME));
    }

    private Path segmentWith(String topic, String word) throws IOException {
        return disk.list(data.resolve("logs")).stream()
                .filter(log -> log.getFileName().toString().startsWith(topic))
                .map(log -> log.resolve("00000000000000000000.log"))
                .filter(segment -> text(segment).contains(word))
                .findFirst()
                .orElseThrow();
    }

    private String text(Path file) {
        return new String(disk.contents(file), ISO_8859_1);
    }

    /** Runs a command, checks its exit code, and returns all its output. */
    private String run(int exitCode, String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Streams streams =
                Streams.of(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(out, true, ISO_8859_1),
                        false);
        assertThat(Main.run(streams, (command + " --bootstrap " + node.api()).split(" ", -1)))
                .as("%s: %s", command, out)
                .isEqualTo(exitCode);
        return out.toString(ISO_8859_1);
    }
}
