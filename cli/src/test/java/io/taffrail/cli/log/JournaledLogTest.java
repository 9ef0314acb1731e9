// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogEnvironment;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code taffrail log} after a power failure that left two records only in the journal. */
class JournaledLogTest {
    private static final TopicPartition PARTITION =
            new TopicPartition("orders", new TopicId(1, 2), 0);

    @TempDir private Path data;
    private Path directory;

    @BeforeEach
    void writeAndCutThePower() throws IOException {
        Path logs = Files.createDirectory(data.resolve("logs"));
        directory = logs.resolve(PARTITION.directoryName());
        NioFileSystem files = new NioFileSystem();
        Journal journal = new Journal(files, data, logs, Clock.SYSTEM, Runnable::run, took -> {});
        journal.start(1 << 20);
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        Clock.SYSTEM,
                        Runnable::run,
                        new DiskReserve(files, data, Clock.SYSTEM, 0),
                        LogListener.NONE,
                        new ProducerLimit(100),
                        Optional.of(journal),
                        Optional.empty());
        PartitionLog log =
                PartitionLog.open(
                        environment, directory, PARTITION, LogConfig.DEFAULT, OptionalLong.empty());
        acknowledge(log, "a");
        long forcedBytes = log.sizeBytes();
        acknowledge(log, "b");
        acknowledge(log, "c");
        log.abandon();
        journal.abandon();
        TestLog.truncate(TestLog.files(directory, ".log").get(0), forcedBytes);
    }

    private static void acknowledge(PartitionLog log, String value) throws IOException {
        var _ =
                log.appendAsLeader(
                        new RecordBatchBuilder(Compression.NONE)
                                .append(1_000, null, value.getBytes(UTF_8), List.of())
                                .build(),
                        0);
        assertThat(log.whenDurable(log.logEndOffset())).isCompleted();
    }

    @Test
    void commandsShowTheRecordsInTheJournalAndChangeNothing() throws IOException {
        Map<String, String> before = TestLog.contents(directory);

        assertThat(run("cat", 0).lines()).containsExactly("a", "b", "c");
        assertThat(Cli.run("log", "dump", directory, "-o", "json").lines()).hasSize(3);
        run("verify", 0);
        assertThat(run("append", 1).err()).contains("Start that node");
        Files.delete(directory.resolve(LogDirectoryLock.FILE_NAME));
        assertThat(TestLog.contents(directory)).isEqualTo(before);
    }

    @Test
    void commandsFailAfterTheIntactPartOfADamagedJournal() throws IOException {
        TestLog.flipBit(data.resolve("journal"), 4096 + 100);

        assertThat(run("cat", 1).lines()).containsExactly("a", "b");
        requireFailures("the block at byte 4096 is damaged");
        assertThat(Cli.run("log", "cat", directory, "--max-records", 2).exitCode()).isZero();
    }

    @Test
    void commandsFailWithoutTheJournal() throws IOException {
        Files.delete(data.resolve("journal"));

        requireFailures("journal, because it is missing");
    }

    @Test
    void commandsFailWithoutTheKeyOfTheLog() throws IOException {
        TestLog.flipBit(directory.resolve("checkpoint"), 30);

        requireFailures("without its checkpoint");
    }

    @Test
    void aMissingFirstSegmentIsNamed() throws IOException {
        directory = data.resolve("other");
        TestLog.make(directory);
        Files.delete(TestLog.files(directory, ".log").get(0));

        assertThat(run("cat", 1).err()).contains("no segment has offset 0");
        assertThat(run("dump", 1).err()).contains("records are lost: offsets 0 to");
        assertThat(Cli.run("log", "dump", directory, "--from", 399).exitCode()).isZero();
    }

    private void requireFailures(String why) {
        for (String command : List.of("cat", "dump", "append")) {
            assertThat(run(command, 1).err()).contains(why);
        }
        assertThat(run("verify", 1).out()).contains(why);
    }

    private Cli.Result run(String command, int exitCode) {
        Cli.Result result = Cli.run("log", command, directory);
        assertThat(result.exitCode()).as("%s: %s", command, result.err()).isEqualTo(exitCode);
        return result;
    }
}
