// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.StoredLog.Left;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that a log derives no state from the fields of a header that only the checksum of the body
 * covers: last offset, times and producer.
 */
class DamagedHeaderTest {
    private static final long LATE_MS = 1L << 20;
    private static final int LATE_BYTE = RecordBatchLayout.MAX_TIMESTAMP_POSITION + 2;
    private static final int LATE_BIT = 4;

    @Test
    void aStartAfterAKillNoticesEachFieldBelowTheRecoveryPoint() throws IOException {
        for (int at = RecordBatchLayout.BODY_POSITION; at < RecordBatchLayout.HEADER_BYTES; at++) {
            StoredLog stored = new StoredLog(Left.CHECKPOINTED);
            Path last = stored.logFiles().get(stored.logFiles().size() - 1);
            stored.disk.flipBit(last, at, 0);

            PartitionLog log = stored.open();

            assertThat(log.damage())
                    .as("byte %d", at)
                    .extracting(DamagedRange::fromOffset)
                    .containsExactly(baseOffsetOf(last));
            assertThat(log.recoveryReport().bytesCut()).isZero();
            log.abandon();
        }
    }

    @Test
    void aStartThatRebuildsTheProducersNoticesAChangedSequence() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        deleteAll(stored, ".producers");
        stored.disk.flipBit(stored.logFiles().get(0), RecordBatchLayout.BASE_SEQUENCE_POSITION, 3);

        PartitionLog log = stored.open();

        assertThat(log.damage()).extracting(DamagedRange::fromOffset).containsExactly(0L);
        log.abandon();
    }

    @Test
    void aTruncationNoticesAChangedProducerBeforeIt() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        PartitionLog log = stored.open();
        stored.disk.flipBit(stored.logFiles().get(0), RecordBatchLayout.PRODUCER_ID_POSITION, 3);

        log.truncateTo(stored.entries.get(4).endOffset(), TruncationReason.OUT_OF_ISR_AND_ELR);

        assertThat(log.damage()).extracting(DamagedRange::fromOffset).containsExactly(0L);
        log.abandon();
    }

    @Test
    void aNewReplicaGetsNoProducersFromADamagedEntry() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        PartitionLog log = stored.open();
        log.advanceLogStart(stored.entries.get(4).endOffset());
        stored.disk.flipBit(stored.logFiles().get(0), RecordBatchLayout.PRODUCER_ID_POSITION, 3);

        assertThatThrownBy(log::restartPoint).isInstanceOf(DamagedEntryException.class);

        assertThat(log.damage()).extracting(DamagedRange::fromOffset).containsExactly(0L);
        log.abandon();
    }

    @Test
    void aRebuiltIndexDoesNotHideAnEntryWhoseTimeIsDamaged() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        Path file = appendLateEntryAndOthers(stored);
        deleteAll(stored, ".timeindex");
        stored.disk.flipBit(file, LATE_BYTE, LATE_BIT);

        PartitionLog log = stored.open();

        assertThatThrownBy(() -> log.offsetOfTime(LATE_MS, Long.MAX_VALUE))
                .isInstanceOf(DamagedEntryException.class);
        assertThat(log.damage()).extracting(DamagedRange::fromOffset).contains(stored.end());
        log.abandon();
    }

    @Test
    void aTruncationKeepsTheTimeOfAnEntryThatIsDamagedLater() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        Path file = appendLateEntryAndOthers(stored);
        PartitionLog log = stored.open();
        stored.disk.flipBit(file, LATE_BYTE, LATE_BIT);

        log.truncateTo(log.logEndOffset() - 1, TruncationReason.OUT_OF_ISR_AND_ELR);

        assertThatThrownBy(() -> log.offsetOfTime(LATE_MS, Long.MAX_VALUE))
                .isInstanceOf(DamagedEntryException.class);
        log.abandon();
    }

    /** Adds a segment that begins with the log's latest time. Returns its file. */
    private static Path appendLateEntryAndOthers(StoredLog stored) throws IOException {
        try (PartitionLog log = stored.open()) {
            stored.clock.advance(StoredLog.CONFIG.segmentAge());
            log.appendAsLeader(
                    SampleBatches.batch(Compression.NONE, LATE_MS, List.of("late")).build(), 9);
            for (int i = 0; i < 6; i++) {
                log.appendAsLeader(SampleBatches.batch("early " + i), 9);
            }
        }
        Path file = stored.logFiles().get(stored.logFiles().size() - 1);
        assertThat(baseOffsetOf(file)).isEqualTo(stored.end());
        return file;
    }

    @Test
    void aWalkFromAnOffsetDoesNotSkipItsEntryForALowerLastOffset() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        stored.disk.flipBit(
                stored.logFiles().get(0), RecordBatchLayout.LAST_OFFSET_DELTA_POSITION, 0);
        // With few records, as after compaction, the header is still plausible.
        stored.disk.flipBit(stored.logFiles().get(0), RecordBatchLayout.RECORD_COUNT_POSITION, 1);

        try (LogWalk walk =
                new LogWalk(new LogFiles(stored.disk, StoredLog.DIRECTORY, PARTITION), 1)) {
            assertThat(walk.next().orElseThrow()).isInstanceOf(LogStep.SegmentBegins.class);
            assertThat(walk.next().orElseThrow()).isInstanceOf(LogStep.Damage.class);
        }
    }

    private static void deleteAll(StoredLog stored, String suffix) throws IOException {
        for (Path file : stored.files()) {
            if (file.toString().endsWith(suffix)) {
                stored.disk.deleteQuietly(file);
            }
        }
    }

    private static long baseOffsetOf(Path segment) {
        return Long.parseLong(segment.getFileName().toString().substring(0, 20));
    }
}
