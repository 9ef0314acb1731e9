// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests that a log gives space back on a full disk, and takes no more than it needs. */
class DiskSpaceTest {
    private static final Path DATA = Path.of("/data");
    private static final long RESERVE_BYTES = 16 << 20;
    private static final int VALUE_BYTES = 100_000;
    private static final int RECORDS = 10;
    private static final LogConfig CONFIG = LogConfig.DEFAULT.withSegmentBytes(6 * VALUE_BYTES);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final SimulatedClock clock = new SimulatedClock();
    private final DiskReserve reserve = new DiskReserve(disk, DATA, clock, RESERVE_BYTES);
    private final PartitionLog log;

    /** Writes two segments of five records each. */
    DiskSpaceTest() throws IOException {
        disk.createDirectories(DATA);
        disk.syncDirectory(DATA.getRoot());
        log = open("log");
        for (int i = 0; i < RECORDS; i++) {
            log.appendAsLeader(SampleBatches.batch(7, 0, i, "x".repeat(VALUE_BYTES)), 1);
        }
        log.flush();
        log.advanceHighWatermark(RECORDS);
    }

    @Test
    void aTrimFreesADiskWithoutAFreeByteAgainAndAgain() throws IOException {
        reserve.keepSpare();
        leaveFree(0);
        log.advanceLogStart(1); // deletes no segment
        leaveFree(0);
        log.advanceLogStart(5);

        assertThat(disk.usableBytes(DATA)).isGreaterThan(5 * VALUE_BYTES);
    }

    @Test
    void retentionFreesTheActiveSegmentAtOnceAndRemembersItsProducers() throws IOException {
        reserve.keepSpare();
        leaveFree(0);

        log.retain(clock.wallMs() + Duration.ofDays(30).toMillis());

        assertThat(disk.usableBytes(DATA)).isGreaterThan(RECORDS * VALUE_BYTES);
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        leaveFree(2 * RESERVE_BYTES);
        PartitionLog again = open("log");
        assertThat(again.damage()).isEmpty();
        assertThat(again.logStartOffset()).isEqualTo(RECORDS);
        assertThat(again.appendAsLeader(SampleBatches.batch(7, 0, RECORDS, "next"), 1))
                .isInstanceOf(AppendResult.Appended.class);
    }

    @Test
    void aFollowerBeginsAgainOnADiskWithoutAFreeByte() throws IOException {
        reserve.keepSpare();
        leaveFree(0);

        log.restartAt(log.restartPoint());

        assertThat(disk.usableBytes(DATA)).isGreaterThan(RECORDS * VALUE_BYTES);
    }

    @Test
    void aTruncationWithoutRoomChangesNothingAndCanBeRepeated() throws IOException {
        leaveFree(0);
        assertThatThrownBy(() -> log.truncateTo(2, TruncationReason.OUT_OF_ISR_AND_ELR))
                .isInstanceOf(DiskFullException.class);
        assertThat(log.logEndOffset()).isEqualTo(RECORDS);

        leaveFree(VALUE_BYTES);
        assertThat(log.truncateTo(2, TruncationReason.OUT_OF_ISR_AND_ELR)).isEqualTo(2);
    }

    @Test
    void aRepairSparesTheReserve() throws IOException {
        damageSecondRecord();
        leaveFree(RESERVE_BYTES + 2 * VALUE_BYTES);
        watchReserve();

        assertThatThrownBy(() -> log.kept().truncateAtDamage(2, true))
                .isInstanceOf(DiskFullException.class);

        assertThat(disk.list(log.directory())).noneMatch(file -> file.toString().endsWith(".kept"));
        assertThat(reserve.exhausted()).isFalse();
    }

    @Test
    void aSalvageSparesTheReserveAndRemovesItsCopy() throws IOException {
        damageSecondRecord();
        leaveFree(RESERVE_BYTES + 3 * VALUE_BYTES);
        watchReserve();

        assertThatThrownBy(() -> LogSalvage.run(disk, log)).isInstanceOf(DiskFullException.class);
        assertThat(disk.list(log.directory())).noneMatch(file -> file.toString().endsWith(".tmp"));

        leaveFree(2 * RESERVE_BYTES);
        assertThat(LogSalvage.run(disk, open("log"))).hasSize(1);
    }

    @Test
    void aTruncationOfSentPagesSparesTheReserve() throws IOException {
        log.segments().get(1).lend(Long.MAX_VALUE);
        leaveFree(RESERVE_BYTES + VALUE_BYTES);
        watchReserve();

        assertThat(log.truncateTo(9, TruncationReason.OUT_OF_ISR_AND_ELR)).isEqualTo(9);
    }

    @Test
    void aTrimFreesWhatARepairHasKept() throws IOException {
        PartitionLog leader = copy();
        leader.advanceHighWatermark(RECORDS);
        leader.advanceLogStart(RECORDS);
        log.kept().restartAt(leader.restartPoint(), 2);

        log.kept().release(false, 0);

        assertThat(log.kept().isEmpty()).isTrue();
    }

    @Test
    void aCopyOfOldRecordsHasTheSegmentsOfItsLeader() throws IOException {
        clock.advance(CONFIG.segmentAge());
        log.appendAsLeader(SampleBatches.batch("in a third segment"), 1);
        clock.advance(Duration.ofDays(100));

        assertThat(copy().segments())
                .map(segment -> segment.baseOffset())
                .containsExactly(0L, 5L, 10L);
    }

    @Test
    void aLogThatCannotBeClosedOnAFullDiskSaysSoAndLosesNothing() throws IOException {
        leaveFree(0);
        assertThatThrownBy(log::close).hasMessageContaining("too full to close");

        leaveFree(VALUE_BYTES);
        assertThat(open("log").logEndOffset()).isEqualTo(RECORDS);
    }

    private PartitionLog copy() throws IOException {
        PartitionLog copy = open("copy");
        for (long offset = 0; offset < log.logEndOffset(); offset++) {
            try (LogSlice slice = (LogSlice) log.read(offset, offset + 1, 1)) {
                copy.appendAsFollower(slice.copy(), offset, OptionalInt.empty());
            }
        }
        return copy;
    }

    private PartitionLog open(String name) throws IOException {
        return PartitionLog.open(
                new LogEnvironment(disk, clock, Runnable::run, reserve, LogListener.NONE),
                DATA.resolve(name),
                SampleBatches.PARTITION,
                CONFIG,
                OptionalLong.empty());
    }

    private void damageSecondRecord() throws IOException {
        disk.flipBit(log.segments().get(0).path(), VALUE_BYTES * 3L / 2, 0);
        log.scrub(0, Integer.MAX_VALUE);
        log.scrub(1, Integer.MAX_VALUE);
        assertThat(log.damage()).isNotEmpty();
    }

    private void leaveFree(long bytes) throws IOException {
        disk.setCapacityBytes(disk.totalBytes(DATA) - disk.usableBytes(DATA) + bytes);
    }

    private void watchReserve() {
        disk.onBeforeForce(file -> assertThat(disk.usableBytes(DATA)).isGreaterThan(RESERVE_BYTES));
    }
}
