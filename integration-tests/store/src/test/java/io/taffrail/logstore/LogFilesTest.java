// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.inspect.Finding;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogVerifier;
import io.taffrail.logstore.inspect.VerifyReport;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which files a log writes, and which of them it keeps open. */
class LogFilesTest {
    private static final Path DIRECTORY = Path.of("/data").resolve(PARTITION.directoryName());
    private static final LogConfig CONFIG =
            LogConfig.DEFAULT.withSegmentBytes(4096).withIndexIntervalBytes(100);

    private final SimulatedClock clock = new SimulatedClock();
    private SimulatedDisk disk = new SimulatedDisk(1);

    private PartitionLog open(LogConfig config) throws IOException {
        disk.createDirectories(DIRECTORY.getParent());
        disk.syncDirectory(Path.of("/"));
        DiskReserve reserve = new DiskReserve(disk, DIRECTORY.getParent(), clock, 0);
        return PartitionLog.open(
                new LogEnvironment(disk, clock, Runnable::run, reserve, LogListener.NONE),
                DIRECTORY,
                PARTITION,
                config,
                OptionalLong.empty());
    }

    private PartitionLog open() throws IOException {
        return open(CONFIG);
    }

    private static void append(PartitionLog log, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            assertThat(log.appendAsLeader(SampleBatches.batch("value ".repeat(5) + i), 1))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private VerifyReport verify() throws IOException {
        return LogVerifier.run(new LogFiles(disk, DIRECTORY, PARTITION));
    }

    private static Stream<Finding> aboutIndexes(VerifyReport report) {
        return report.findings().stream().filter(finding -> finding.file().contains("index"));
    }

    private List<Path> indexes() throws IOException {
        return disk.list(DIRECTORY).stream()
                .filter(file -> file.toString().endsWith("index"))
                .toList();
    }

    // Indexes

    @ParameterizedTest
    @EnumSource
    void aPowerFailureLeavesASoundLogWhoseIndexesTheNextStartMakesWhole(PowerCut kind)
            throws IOException {
        for (int seed = 0; seed < 30; seed++) {
            disk = new SimulatedDisk(seed);
            PartitionLog log = open();
            append(log, 60 + seed);
            log.awaitDurable(log.logEndOffset());
            append(log, 2 * seed);
            disk.powerCut(kind);
            VerifyReport before = verify();
            assertThat(aboutIndexes(before).filter(f -> f.severity() == Finding.Severity.DAMAGE))
                    .isEmpty();
            PartitionLog again = open();
            again.abandon();
            if (again.damage().isEmpty()) { // otherwise the log waits for repair
                assertThat(verify().findings()).as("seed %s", seed).isEmpty();
                disk.powerCut(PowerCut.DROP_ALL_UNSYNCED); // the indexes stay
                assertThat(verify().findings()).as("seed %s, later", seed).isEmpty();
            }
        }
    }

    /** Indexes may be empty after a power cut, because earlier versions did not force them. */
    @Test
    void theNextStartMakesEmptyIndexesAnew() throws IOException {
        PartitionLog log = open();
        append(log, 100);
        log.close();
        List<Path> indexes = indexes();
        assertThat(indexes).hasSizeGreaterThan(4);
        for (Path index : indexes.subList(0, indexes.size() - 2)) { // the last segment has no index
            byte[] whole = disk.contents(index);
            disk.truncateQuietly(index, 0);
            assertThat(verify().isSound()).isTrue();
            assertThat(aboutIndexes(verify())).isNotEmpty();
            open().close();
            assertThat(disk.contents(index)).isEqualTo(whole);
            assertThat(verify().findings()).isEmpty();
        }
    }

    @Test
    void aLogIsSoundWhereverItWasTruncated() throws IOException {
        for (int end = 1; end < 40; end++) {
            disk = new SimulatedDisk(end);
            PartitionLog log = open();
            append(log, 40);
            log.truncateTo(end, TruncationReason.OUT_OF_ISR_AND_ELR);
            append(log, 100);
            log.close();
            assertThat(verify().findings()).as("truncated to %s", end).isEmpty();
        }
    }

    // Open files

    @ParameterizedTest
    @EnumSource
    void aQuietLogHoldsNoFileAndLosesNothing(FlushPolicy flush) throws IOException {
        PartitionLog log = open(CONFIG.withFlush(flush));
        assertThat(disk.openPaths()).as("before the first append").isEmpty();
        for (int i = 1; i <= 3; i++) {
            append(log, 70);
            log.checkpoint();
            assertThat(disk.openPaths()).as("in use").isNotEmpty();
            LogSlice held = (LogSlice) log.read(log.logEndOffset() - 1, Long.MAX_VALUE, 1);
            log.checkpoint();
            assertThat(disk.openPaths()).as("being read").hasSize(1);
            append(log, 1);
            assertThat(held.copy().remaining()).isPositive();
            held.close();
            log.checkpoint();
            log.checkpoint();
            assertThat(disk.openPaths()).as("quiet").isEmpty();
            assertThat(LogContents.readAll(log)).hasSize(71 * i);
            assertThat(disk.openPaths()).as("read to the end").isEmpty();
        }
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        PartitionLog again = open();
        assertThat(again.recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
        assertThat(again.logEndOffset()).isEqualTo(213);
        again.truncateTo(100, TruncationReason.OUT_OF_ISR_AND_ELR);
        again.checkpoint();
        again.checkpoint();
        again.truncateTo(90, TruncationReason.OUT_OF_ISR_AND_ELR);
        again.close();
        assertThat(disk.openPaths()).isEmpty();
    }

    /**
     * Tests a segment that was closed without a later append, so that no round of fsync follows.
     */
    @ParameterizedTest
    @EnumSource
    void aQuietLogHoldsNoFileOfASegmentThatItClosed(FlushPolicy flush) throws IOException {
        PartitionLog log = open(CONFIG.withFlush(flush));
        append(log, 10);
        log.flush();
        clock.advance(CONFIG.segmentAge());
        log.rollIfTooOld();
        assertThat(log.segmentCount()).isEqualTo(2);
        log.checkpoint();
        log.checkpoint();
        assertThat(disk.openPaths()).as("rolled").isEmpty();

        append(log, 10);
        log.flush();
        log.advanceHighWatermark(20);
        log.advanceLogStart(20);
        log.checkpoint();
        log.checkpoint();
        assertThat(disk.openPaths()).as("deleted").isEmpty();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        PartitionLog again = open();
        assertThat(again.recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
        assertThat(again.logStartOffset()).isEqualTo(20);
    }

    // The high watermark

    /**
     * Otherwise the high watermark would cover later appends at the same offsets before they are
     * committed.
     */
    @Test
    void theHighWatermarkEndsWhereAPowerFailureCutTheLog() throws IOException {
        LogConfig config = CONFIG.withFlush(FlushPolicy.OS);
        PartitionLog log = open(config);
        append(log, 10);
        log.flush();
        append(log, 10);
        log.advanceHighWatermark(20);
        log.noteHighWatermark();
        try (LogFile sidecar = disk.open(DIRECTORY.resolve("fsynced-end"), OpenMode.READ_WRITE)) {
            sidecar.force(); // the operating system may write it back at any time
        }
        disk.syncDirectory(DIRECTORY);
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        PartitionLog cut = open(config);
        assertThat(cut.logEndOffset()).isEqualTo(10);
        assertThat(cut.highWatermark()).isEqualTo(10);
        append(cut, 10);
        cut.abandon();
        disk.processCrash();
        assertThat(open(config).highWatermark()).isEqualTo(10);
    }

    @Test
    void theHighWatermarkOutlivesTheProcess() throws IOException {
        PartitionLog log = open();
        append(log, 20);
        log.awaitDurable(20);
        log.advanceHighWatermark(15);
        log.noteHighWatermark();
        disk.processCrash();

        PartitionLog killed = open();
        assertThat(killed.highWatermark()).isEqualTo(15);
        long written = disk.operations();
        killed.noteHighWatermark();
        assertThat(disk.operations()).as("nothing new to write").isEqualTo(written);
        killed.truncateTo(9, TruncationReason.OUT_OF_ISR_AND_ELR);
        append(killed, 11);
        killed.awaitDurable(20);
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);

        PartitionLog truncated = open();
        assertThat(truncated.logEndOffset()).isEqualTo(20);
        assertThat(truncated.highWatermark()).isEqualTo(9);
        truncated.close();
    }
}
