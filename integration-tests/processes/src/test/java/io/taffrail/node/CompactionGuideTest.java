// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import io.taffrail.manual.Page;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.workload.Deadline;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/concepts/compaction.md}, on a disk that fails compaction at first. */
@Tag("processes")
class CompactionGuideTest {
    private static final Pattern COMMAND = Pattern.compile("(?:printf '(.*)' \\| )?taffrail (.*)");
    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

    @Test
    void aTableIsCompactedAndHealthNamesWhatPreventsThat(@TempDir Path data) throws Exception {
        List<Page.Block> blocks = Page.read(Path.of("../../docs/concepts/compaction.md")).blocks();
        SimulatedDisk disk = new SimulatedDisk(1);
        try (SimulatedDiskNode node =
                new SimulatedDiskNode(
                        disk,
                        data,
                        "compaction.interval.ms=100",
                        "retention.interval.ms=100",
                        "checkpoint.interval.ms=1000")) {
            node.start();
            disk.refuseDescriptors(path -> path.toString().endsWith(".compacted"));
            blocks.get(0).code().lines().forEach(line -> run(node, line));
            Deadline.await(
                    "health names the log",
                    () ->
                            run(node, "taffrail cluster health")
                                    .contains("broker 0 cannot compact users-0"));

            disk.refuseDescriptors(path -> false);
            Deadline.await(
                    "the problem is gone",
                    () -> !run(node, "taffrail cluster health").contains("cannot compact"));
            assertThat(run(node, blocks.get(1).code()).strip())
                    .isEqualTo(blocks.get(2).code().strip());
            assertThat(
                            run(
                                    node,
                                    "taffrail topic alter users --config kafka.min.cleanable.dirty.ratio=50"))
                    .contains("must be a number from 0 to 1");
        }
    }

    /** Runs a line of the page, and returns all its output. */
    private static String run(SimulatedDiskNode node, String line) {
        Matcher command = COMMAND.matcher(line.strip());
        assertThat(command.matches()).as(line).isTrue();
        byte[] input =
                Objects.requireNonNullElse(command.group(1), "").translateEscapes().getBytes(UTF_8);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Main.run(
                Streams.of(
                        new ByteArrayInputStream(input),
                        out,
                        new PrintStream(out, true, UTF_8),
                        false),
                WORD.matcher(command.group(2) + " --bootstrap " + node.api())
                        .results()
                        .map(word -> word.group().replace("'", ""))
                        .toArray(String[]::new));
        return out.toString(UTF_8);
    }
}
