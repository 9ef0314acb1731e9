// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a trim inside a segment gives space back. */
class TrimmedSegmentTest {
    private static final Path DATA = Path.of("/data");
    private static final Path LOGS = DATA.resolve("logs");
    private static final String LARGE = "x".repeat(550_000);

    private final SimulatedClock clock = new SimulatedClock();
    private SimulatedDisk disk;
    private PartitionLog log;

    /**
     * Writes two large entries, and two small ones that go through the journal. Trims inside the
     * third.
     */
    private void writeAndTrim(long seed) throws IOException {
        disk = new SimulatedDisk(seed);
        disk.createDirectories(LOGS);
        disk.syncDirectory(DATA);
        disk.syncDirectory(DATA.getRoot());
        open();
        append(SampleBatches.batch(7, 0, 0, LARGE), 1);
        append(SampleBatches.batch(7, 0, 1, LARGE), 2);
        append(SampleBatches.batch("deleted", "first"), 2);
        log.advanceLogStart(3);
        append(SampleBatches.batch("second"), 3);
    }

    @Test
    void theLogBeginsWithTheEntryThatHoldsItsStart() throws IOException {
        writeAndTrim(1);
        RestartPoint before = log.restartPoint();
        long freeBytes = disk.usableBytes(DATA);

        assertThat(free()).isTrue();

        assertThat(disk.usableBytes(DATA)).isGreaterThan(freeBytes + (1 << 20));
        assertThat(log.segments()).map(Segment::baseOffset).containsExactly(2L, 5L);
        assertThat(log.restartPoint()).isEqualTo(before);
        log.checkInvariants();
    }

    @Test
    void copiesNoMoreThanItFrees() throws IOException {
        writeAndTrim(1);
        append(SampleBatches.batch(LARGE), 3);
        append(SampleBatches.batch(LARGE), 3);

        assertThat(free()).isTrue();
        assertThat(log.segments()).map(Segment::baseOffset).containsExactly(0L);
    }

    @Test
    void waitsUntilTheSegmentIsCommitted() throws IOException {
        writeAndTrim(1);
        log.appendAsLeader(SampleBatches.batch("not committed"), 3);
        assertThat(free()).isFalse();

        log.advanceHighWatermark(6);
        assertThat(free()).isTrue();
        assertThat(log.sizeBytes()).isLessThan(1000);
    }

    @Test
    void damageAmongDeletedRecordsIsReportedForARepair() throws IOException {
        writeAndTrim(1);
        disk.flipBit(log.segments().get(0).path(), 1000, 0);

        assertThat(free()).isFalse();
        assertThat(log.damage()).hasSize(1);
        assertThat(disk.list(log.directory())).noneMatch(CompactionSwap::isLeftOver);
    }

    @ParameterizedTest
    @EnumSource(names = {"DROP_ALL_UNSYNCED", "KEEP_ALL", "REORDER"})
    void aPowerCutAtAnyStepKeepsRecordsAndProducers(PowerCut cut) throws IOException {
        boolean interrupted = true;
        for (int step = 1; interrupted; step++) {
            writeAndTrim(step);
            ByteBuffer entries = entries();
            RestartPoint before = log.restartPoint();
            disk.stopAt(disk.operations() + step, StopMode.HALFWAY);
            try {
                free();
            } catch (IOException e) {
                assertThat(disk.isPowerOff()).as("%s", e).isTrue();
            }
            interrupted = disk.isPowerOff();
            disk.powerCut(cut);

            open();
            log.advanceHighWatermark(5);
            assertThat(log.damage()).as("step %d", step).isEmpty();
            assertThat(free()).isTrue();
            assertThat(log.sizeBytes()).isEqualTo(entries.remaining());
            assertThat(entries()).isEqualTo(entries);
            assertThat(log.restartPoint()).isEqualTo(before);
            append(SampleBatches.batch(7, 0, 2, "next"), 3);
            log.checkInvariants();
        }
    }

    private boolean free() throws IOException {
        return new LogCompactor(log, 1 << 10).freeTrimmedSpace();
    }

    private ByteBuffer entries() throws IOException {
        try (LogSlice slice = (LogSlice) log.read(3, 5, 1 << 20)) {
            return slice.copy();
        }
    }

    private void append(ProducedBatch batch, int epoch) throws IOException {
        assertThat(log.appendAsLeader(batch, epoch)).isInstanceOf(AppendResult.Appended.class);
        log.whenDurable(log.logEndOffset()).join();
        log.advanceHighWatermark(log.logEndOffset());
    }

    private void open() throws IOException {
        Journal journal = new Journal(disk, DATA, LOGS, clock, Runnable::run, took -> {});
        journal.start(64 << 10);
        log =
                PartitionLog.open(
                        new LogEnvironment(
                                disk,
                                clock,
                                Runnable::run,
                                new DiskReserve(disk, DATA, clock, 0),
                                LogListener.NONE,
                                new ProducerLimit(100),
                                Optional.of(journal),
                                Optional.empty()),
                        LOGS.resolve(SampleBatches.PARTITION.directoryName()),
                        SampleBatches.PARTITION,
                        LogConfig.DEFAULT,
                        OptionalLong.empty());
    }
}
