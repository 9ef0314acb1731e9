// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests logs whose disk cannot return a part of a segment. */
class UnreadableSegmentTest {
    private static final Path DIRECTORY = StoredLog.DIRECTORY;
    private static final Path FIRST = DIRECTORY.resolve("00000000000000000000.log");
    private static final Path SECOND = DIRECTORY.resolve("00000000000000000004.log");
    private static final int VALUE_BYTES = 20_000;
    private static final int ENTRIES = 8;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final SimulatedClock clock = new SimulatedClock();
    private final List<DamagedRange> reported = new ArrayList<>();
    private final List<IOException> diskFailures = new ArrayList<>();
    private PartitionLog log;

    UnreadableSegmentTest() throws IOException {
        disk.createDirectories(DIRECTORY.getParent());
        disk.syncDirectory(DIRECTORY.getRoot());
        log = open();
        for (int i = 0; i < ENTRIES; i++) {
            log.appendAsLeader(SampleBatches.batch("v".repeat(VALUE_BYTES)), 1);
        }
        log.flush();
    }

    @Test
    void aReaderReportsTheEntryWithABadSector() throws IOException {
        badSector(FIRST, 1);

        try (LogSlice slice = (LogSlice) log.read(0, ENTRIES, 1 << 20)) {
            assertThatThrownBy(slice::copy).isInstanceOf(LogSlice.SliceRevokedException.class);
        }

        assertReported(1, 2);
        assertThat(reported.get(0).where()).contains("Input/output error");
        assertThat(LogContents.read(log, 0, 1, 1 << 20)).hasSize(1);
        assertThat(log.read(1, ENTRIES, 1 << 20)).isInstanceOf(LogReadResult.Damaged.class);
        assertThat(LogContents.read(log, 2, ENTRIES, 1 << 20)).hasSize(ENTRIES - 2);
    }

    @Test
    void theScrubberReportsBadSectorsAndContinuesBehindThem() throws IOException {
        badSector(FIRST, 1);
        badSector(SECOND, 2);

        scrubAll();

        assertThat(reported).extracting(DamagedRange::fromOffset).containsExactly(1L, 6L);
    }

    @Test
    void aReadThatFailsOnceIsNoDamage() throws IOException {
        try (LogSlice slice = (LogSlice) log.read(0, ENTRIES, 1 << 20)) {
            disk.failNext(Operation.matching(Operation.Kind.READ, "*.log"), inputOutputError());
            assertThatThrownBy(slice::copy).hasMessage("Input/output error");
        }
        disk.failNext(Operation.matching(Operation.Kind.READ, "*.log"), inputOutputError());

        assertThat(LogContents.readAll(log)).hasSize(ENTRIES);
        assertThat(reported).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, VALUE_BYTES + 50, 3 * VALUE_BYTES / 2})
    void aSegmentThatIsShortenedOrDeletedUnderTheLogIsDamage(int missingBytes) throws IOException {
        disk.deleteQuietly(FIRST);
        disk.truncateQuietly(SECOND, disk.size(SECOND) - missingBytes);

        assertThatThrownBy(() -> log.read(2, ENTRIES, 1 << 20)).isInstanceOf(IOException.class);
        scrubAll();

        assertThat(reported)
                .extracting(DamagedRange::fromOffset)
                .containsExactly(0L, missingBytes > disk.size(SECOND) / 2 ? 6L : 7L);
        assertThat(reported).extracting(DamagedRange::endOffset).containsExactly(4L, 8L);
    }

    @Test
    void retentionOfASegmentWithoutAFileIsNoFailureOfTheDisk() throws IOException {
        disk.deleteQuietly(FIRST);
        log.advanceHighWatermark(ENTRIES);

        log.advanceLogStart(4);

        assertThat(diskFailures).isEmpty();
        assertThat(LogContents.readAll(log)).hasSize(4);
    }

    @Test
    void anUnreadableIndexIsRebuilt() throws IOException {
        log.close();
        disk.failAlways(
                Operation.matching(Operation.Kind.READ, "*index"),
                UnreadableSegmentTest::inputOutputError);

        log = open();

        assertThat(log.recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
        assertThat(LogContents.readAll(log)).hasSize(ENTRIES);
    }

    @Test
    void aStartDoesNotTakeAnUnreadableEndForATornTail() throws IOException {
        log.appendAsLeader(SampleBatches.batch("v".repeat(VALUE_BYTES)), 1);
        log.appendAsLeader(SampleBatches.batch("v".repeat(VALUE_BYTES)), 1);
        log.abandon();
        Path last = DIRECTORY.resolve("00000000000000000008.log");
        badSector(last, 1);

        log = open();

        assertThat(log.recoveryReport().outcome()).isEqualTo(Outcome.CORRUPT);
        log.abandon();
        disk.clearFailures();
        assertThat(LogContents.readAll(open())).hasSize(ENTRIES + 2);
    }

    @Test
    void aSalvageRemovesOnlyTheEntryWithABadSector() throws IOException {
        badSector(FIRST, 1);
        scrubAll();

        List<LogSalvage.Loss> losses = LogSalvage.run(disk, log);

        assertThat(losses).extracting(LogSalvage.Loss::fromOffset).containsExactly(1L);
        assertThat(disk.size(losses.get(0).file())).isGreaterThan(VALUE_BYTES);
        disk.clearFailures(); // the segment is a new file
        assertThat(LogContents.readAll(open()))
                .filteredOn(entry -> !entry.records().isEmpty())
                .hasSize(ENTRIES - 1);
    }

    /** Makes the reads of one byte in the middle of an entry fail. */
    private void badSector(Path file, int entry) {
        long bad = (long) entry * VALUE_BYTES + VALUE_BYTES / 2L;
        disk.failAlways(
                read ->
                        read.kind() == Operation.Kind.READ
                                && read.path().equals(file)
                                && read.position() <= bad
                                && bad < read.position() + read.length(),
                UnreadableSegmentTest::inputOutputError);
    }

    private static IOException inputOutputError() {
        return new IOException("Input/output error");
    }

    private void scrubAll() throws IOException {
        long next = 0;
        do {
            next = log.scrub(next, 1 << 20);
        } while (next > 0);
    }

    private void assertReported(long fromOffset, long endOffset) {
        assertThat(reported).hasSize(1);
        assertThat(reported.get(0).fromOffset()).isEqualTo(fromOffset);
        assertThat(reported.get(0).endOffset()).isEqualTo(endOffset);
        assertThat(diskFailures).isEmpty();
    }

    private PartitionLog open() throws IOException {
        LogListener listener =
                new LogListener() {
                    @Override
                    public void damageFound(PartitionLog of, DamagedRange damage) {
                        reported.add(damage);
                    }

                    @Override
                    public void ioFailed(PartitionLog of, IOException cause) {
                        diskFailures.add(cause);
                    }
                };
        DiskReserve reserve = new DiskReserve(disk, DIRECTORY.getParent(), clock, 0);
        return PartitionLog.open(
                new LogEnvironment(disk, clock, Runnable::run, reserve, listener),
                DIRECTORY,
                PARTITION,
                LogConfig.DEFAULT.withSegmentBytes(5 * VALUE_BYTES),
                OptionalLong.empty());
    }
}
