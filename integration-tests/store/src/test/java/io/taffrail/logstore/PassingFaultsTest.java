// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests a log after a fault of its disk or its clock has ended. */
class PassingFaultsTest {
    private static final Path ROOT = Path.of("/");

    private final SimulatedClock clock = new SimulatedClock();
    private final SimulatedDisk disk = new SimulatedDisk(1);

    private PartitionLog open() throws IOException {
        return PartitionLog.open(
                new LogEnvironment(
                        disk,
                        clock,
                        Runnable::run,
                        new DiskReserve(disk, ROOT, clock, 0),
                        LogListener.NONE),
                ROOT.resolve(PARTITION.directoryName()),
                PARTITION,
                LogConfig.DEFAULT.withSegmentBytes(1024),
                OptionalLong.empty());
    }

    private static void append(PartitionLog log, int bytes) throws IOException {
        assertThat(log.appendAsLeader(SampleBatches.batch("x".repeat(bytes)), 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    @Test
    void recoveryMakesDurableWhatAFailedFsyncLeftInThePageCache() throws IOException {
        PartitionLog failed = open();
        append(failed, 10);
        disk.failNext(
                operation -> operation.kind() == Operation.Kind.FORCE,
                new IOException("Input/output error"));
        assertThatThrownBy(failed::flush).isInstanceOf(IOException.class);
        disk.processCrash();
        assertThat(open().durableEndOffset()).isEqualTo(1);

        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);

        try (PartitionLog log = open()) {
            assertThat(log.damage()).isEmpty();
            assertThat(log.logEndOffset()).isEqualTo(1);
        }
    }

    @Test
    void aMonthWithoutTheNodeExpiresNoTombstoneOrProducer() throws IOException {
        try (PartitionLog log = open()) {
            log.appendAsLeader(SampleBatches.batch(7, 0, 0, "deleted="), 0);
        }
        clock.advance(Duration.ofDays(30));
        RetentionClock time = new RetentionClock(clock);
        try (PartitionLog log = open()) {
            Duration day = Duration.ofDays(1);
            log.reconfigure(log.config().withCompaction(day));
            log.advanceHighWatermark(1);
            log.rollIfTooOld();
            LogCompactor compactor = new LogCompactor(log, 1 << 10);

            log.expireProducers(log.timeForExpiry(time, ProducerStates.EXPIRY));
            assertThat(compactor.run(log.timeForExpiry(time, day), 1).tombstonesDropped()).isZero();
            log.appendAsLeader(SampleBatches.batch(7, 0, 0, "deleted="), 0);
            assertThat(log.logEndOffset()).as("the end after a retry").isOne();

            log.appendAsLeader(SampleBatches.batch("later=1"), 0); // the last record always stays
            log.advanceHighWatermark(2);
            clock.advance(day.plusMillis(1));
            assertThat(log.timeForExpiry(time, day)).isEqualTo(clock.wallMs());
            assertThat(compactor.run(log.timeForExpiry(time, day), 1).tombstonesDropped()).isOne();
        }
    }

    @Test
    void aSegmentFromTheFutureExpiresWithTheNextOne() throws IOException {
        try (PartitionLog log = open()) {
            clock.stepWall(Duration.ofDays(400));
            append(log, 800);
            clock.stepWall(Duration.ofDays(-400));
            append(log, 800);
            log.flush();
            log.advanceHighWatermark(2);

            log.retain(clock.wallMs() + Duration.ofDays(6).toMillis());
            assertThat(log.logStartOffset()).isZero();
            log.retain(clock.wallMs() + Duration.ofDays(8).toMillis());
            assertThat(log.logStartOffset()).isEqualTo(2);
        }
    }
}
