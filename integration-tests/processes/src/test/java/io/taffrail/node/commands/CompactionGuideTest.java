// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import io.taffrail.manual.Page;
import io.taffrail.node.storage.SimulatedDiskNode;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.workload.Deadline;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of {@code docs/concepts/compaction.md}, on a disk that fails compaction at
 * first.
 */
@Tag("processes")
class CompactionGuideTest {
    private static final Pattern COMMAND = Pattern.compile("taffrail (.*)");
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
                                    .contains("broker 0 cannot compact hometowns-0"));

            disk.refuseDescriptors(path -> false);
            Deadline.await(
                    "the problem is gone",
                    () -> !run(node, "taffrail cluster health").contains("cannot compact"));
            // The page writes with two commands, so the second one may need a later pass.
            String table = blocks.get(2).code().strip();
            Deadline.await(
                    "the table is as the page shows it",
                    () -> run(node, blocks.get(1).code()).strip().equals(table));
            assertThat(
                            run(
                                    node,
                                    "taffrail topic alter hometowns --config kafka.min.cleanable.dirty.ratio=50"))
                    .contains("must be a number from 0 to 1");
        }
    }

    /** Runs a line of the page, and returns all its output. */
    private static String run(SimulatedDiskNode node, String line) {
        Matcher command = COMMAND.matcher(line.strip());
        assertThat(command.matches()).as(line).isTrue();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Main.run(
                Streams.of(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(out, true, UTF_8),
                        false),
                WORD.matcher(command.group(1) + " --bootstrap " + node.api())
                        .results()
                        .map(word -> word.group().replace("'", ""))
                        .toArray(String[]::new));
        return out.toString(UTF_8);
    }
}
