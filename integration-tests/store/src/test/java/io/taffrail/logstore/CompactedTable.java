// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/** Compacted log on a simulated disk, with the policy of a broker. "key=" is a tombstone. */
final class CompactedTable {
    static final Duration DAY = Duration.ofDays(1);
    static final int SEGMENT_BYTES = 16 << 10;
    static final int RESERVE_BYTES = 8 << 10;
    private static final Path ROOT = Path.of("/");

    final SimulatedClock clock = new SimulatedClock();
    final SimulatedDisk disk = new SimulatedDisk(1);
    PartitionLog log;
    long compactedByOthers = Long.MAX_VALUE;
    int memoryBytes = 1 << 20;
    private RetentionClock time;

    CompactedTable() throws IOException {
        open(
                LogConfig.DEFAULT
                        .withSegmentBytes(SEGMENT_BYTES)
                        .withCompaction(DAY)
                        .withCompactionPolicy(
                                new CompactionPolicy(0.5, Duration.ofMillis(Long.MAX_VALUE))));
    }

    private void open(LogConfig config) throws IOException {
        time = new RetentionClock(clock);
        DiskReserve reserve = new DiskReserve(disk, ROOT, clock, RESERVE_BYTES);
        log =
                PartitionLog.open(
                        new LogEnvironment(disk, clock, Runnable::run, reserve, LogListener.NONE),
                        ROOT.resolve(PARTITION.directoryName()),
                        PARTITION,
                        config,
                        OptionalLong.empty());
    }

    void restart() throws IOException {
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        open(log.config());
        log.advanceHighWatermark(log.logEndOffset());
    }

    /** Appends and commits a batch, and returns its size. */
    int put(String... records) throws IOException {
        ProducedBatch batch = SampleBatches.batch(records);
        assertThat(log.appendAsLeader(batch, 0)).isInstanceOf(AppendResult.Appended.class);
        log.flush();
        log.advanceHighWatermark(log.logEndOffset());
        return batch.entryBytes();
    }

    /** Gives the keys from {@code first} to below {@code end} values of 400 bytes. */
    void fill(int first, int end) throws IOException {
        for (int key = first; key < end; key++) {
            put(key + "=" + "x".repeat(400));
        }
    }

    void closeSegment() throws IOException {
        LogConfig config = log.config();
        log.reconfigure(config.withSegmentAge(Duration.ofMillis(1)));
        clock.advance(Duration.ofMillis(1));
        log.rollIfTooOld();
        log.reconfigure(config);
    }

    LogCompactor.Result compact() throws IOException {
        return new LogCompactor(log, memoryBytes).run(time, () -> compactedByOthers);
    }

    LogCompactor.Result compactAfter(Duration wait) throws IOException {
        clock.advance(wait);
        return compact();
    }

    List<String> records() throws IOException {
        return LogContents.readAll(log).stream()
                .flatMap(entry -> entry.records().stream())
                .map(record -> record.key() + "=" + Objects.requireNonNullElse(record.value(), ""))
                .toList();
    }

    /** Shrinks or grows the disk, so that it has {@code bytes} free above its reserve. */
    void leaveRoom(long bytes) throws IOException {
        disk.setCapacityBytes(
                disk.totalBytes(ROOT) - disk.usableBytes(ROOT) + RESERVE_BYTES + bytes);
    }
}
