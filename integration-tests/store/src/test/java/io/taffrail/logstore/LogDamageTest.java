// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.StoredLog.Left;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.logstore.recovery.NewerFormatException;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.testseed.BuildSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages the files of a log, every kind of file in every way, and checks that the log reports the
 * damage ({@link StoredLog#openAndTellTheTruth}).
 */
class LogDamageTest {
    private static final int FLIPS_IN_A_FILE = 12;
    private static final int SHORTER_FILES = 6;

    @ParameterizedTest
    @EnumSource
    void noticesFlippedBits(Left left) throws IOException {
        Random random = BuildSlice.random();
        int missing = 0;
        for (Path file : new StoredLog(left).files()) {
            int size = new StoredLog(left).disk.contents(file).length;
            for (int flip = 0; flip < FLIPS_IN_A_FILE && size > 0; flip++) {
                missing += entriesLostByFlip(left, file, random.nextInt(size), random.nextInt(8));
            }
        }
        assertThat(missing).isGreaterThan(FLIPS_IN_A_FILE);
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource
    void noticesAFlippedBitInEveryByte(Left left) throws IOException {
        for (Path file : new StoredLog(left).files()) {
            int size = new StoredLog(left).disk.contents(file).length;
            for (int position = 0; position < size; position++) {
                entriesLostByFlip(left, file, position, position % 8);
            }
        }
    }

    private static int entriesLostByFlip(Left left, Path file, int position, int bit)
            throws IOException {
        StoredLog stored = new StoredLog(left);
        stored.disk.flipBit(file, position, bit);
        try {
            int lost = stored.openAndTellTheTruth(false);
            assertThat(lost)
                    .as("entries that the flip took")
                    .isEqualTo(file.toString().endsWith(".log") ? 1 : 0);
            return lost;
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError(
                    left + ", bit " + bit + " of byte " + position + " of " + file, e);
        }
    }

    @ParameterizedTest
    @EnumSource
    void noticesMissingBytes(Left left) throws IOException {
        Random random = BuildSlice.random();
        for (Path file : new StoredLog(left).files()) {
            int size = new StoredLog(left).disk.contents(file).length;
            for (int i = 0; i < SHORTER_FILES; i++) {
                openWithShorterFile(left, file, size == 0 ? 0 : random.nextInt(size));
            }
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource
    void noticesMissingBytesFromEveryPositionOn(Left left) throws IOException {
        for (Path file : new StoredLog(left).files()) {
            int size = new StoredLog(left).disk.contents(file).length;
            for (int kept = 0; kept < size; kept++) {
                openWithShorterFile(left, file, kept);
            }
        }
    }

    private static void openWithShorterFile(Left left, Path file, int kept) throws IOException {
        StoredLog stored = new StoredLog(left);
        stored.disk.truncateQuietly(file, kept);
        try {
            int lost = stored.openAndTellTheTruth(true);
            if (!file.toString().endsWith(".log")) {
                assertThat(lost).isZero();
            }
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError(left + ", " + file + " cut to " + kept, e);
        }
    }

    @ParameterizedTest
    @EnumSource
    void noticesMissingFiles(Left left) throws IOException {
        int files = new StoredLog(left).files().size();
        for (int file = 0; file < files; file++) {
            StoredLog stored = new StoredLog(left);
            Path path = stored.files().get(file);
            boolean last = path.equals(stored.logFiles().get(stored.logFiles().size() - 1));
            stored.disk.deleteQuietly(path);
            try {
                int lost = stored.openAndTellTheTruth(last);
                assertThat(lost > 0).isEqualTo(path.toString().endsWith(".log"));
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(left + " without " + path, e);
            }
        }
    }

    /** The last round of fsync leaves no claim, but the high watermark shows that it ended. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommittedLastEntryIsNoTornTail(boolean isShortened) throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        PartitionLog killed = stored.open();
        killed.appendAsLeader(SampleBatches.batch("committed"), 9);
        killed.flush();
        killed.advanceHighWatermark(killed.logEndOffset());
        killed.noteHighWatermark();
        killed.abandon();
        Path last = stored.logFiles().get(stored.logFiles().size() - 1);
        if (isShortened) {
            stored.disk.truncateQuietly(last, stored.disk.size(last) - 1);
        } else {
            stored.disk.flipBit(last, stored.disk.size(last) - 1, 0);
        }

        PartitionLog log = stored.open();

        assertThat(log.recoveryReport().outcome()).isEqualTo(Outcome.SUSPECT);
        assertThat(log.recoveryReport().lostItsEnd()).isTrue();
        assertThat(stored.disk.size(StoredLog.DIRECTORY.resolve("torn-tail")))
                .isPositive()
                .isEqualTo(log.recoveryReport().bytesCut());
        log.abandon();
    }

    @ParameterizedTest
    @CsvSource({"JOURNAL_LOST, true", "END_LOST, true", "TAIL_TRUNCATED, false"})
    void reportSaysWhetherASuspicionIsALoss(LossSuspicion suspicion, boolean isLoss)
            throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        suspicion.mark(stored.disk, StoredLog.DIRECTORY);

        try (PartitionLog log = stored.open()) {
            RecoveryReport report = log.recoveryReport();
            assertThat(report.outcome()).isEqualTo(Outcome.SUSPECT);
            assertThat(report.lostItsEnd()).isEqualTo(isLoss);
        }
    }

    @Test
    void repairsByCuttingAtTheDamage() throws IOException {
        repairDamagedLogs(40, BuildSlice.random());
    }

    @Tag("soak")
    @Test
    void repairsByCuttingAtTheDamageManyTimes() throws IOException {
        repairDamagedLogs(5_000, new Random(5));
    }

    private static void repairDamagedLogs(int logs, Random random) throws IOException {
        for (int i = 0; i < logs; i++) {
            StoredLog stored = new StoredLog(i % 2 == 0 ? Left.CLOSED : Left.KILLED);
            Path path = stored.logFiles().get(random.nextInt(stored.logFiles().size()));
            int size = stored.disk.contents(path).length;
            if (size == 0) {
                continue;
            }
            int position = random.nextInt(size);
            stored.disk.flipBit(path, position, random.nextInt(8));
            PartitionLog log = stored.open();
            for (long at = 0; at < log.logEndOffset(); at++) {
                if (log.readVerified(at, Long.MAX_VALUE, 1) instanceof LogSlice slice) {
                    slice.close();
                }
            }
            if (!log.damage().isEmpty()) {
                long from = log.damage().get(0).fromOffset();
                assertThat(log.truncateTo(from, TruncationReason.OUT_OF_ISR_AND_ELR))
                        .isLessThanOrEqualTo(from);
                assertThat(log.damage()).isEmpty();
            }
            long end = log.logEndOffset();
            List<Entry> kept =
                    stored.entries.stream().filter(entry -> entry.endOffset() <= end).toList();
            assertThat(LogContents.readAll(log))
                    .as("after damage to byte %s of %s, %s", position, path, LogContents.of(log))
                    .isEqualTo(kept);
            Producers.check(log, Producers.after(kept));
            assertThat(log.appendAsLeader(SampleBatches.batch("goes on"), 50))
                    .isInstanceOf(AppendResult.Appended.class);
            log.close();
            PartitionLog again = stored.open();
            assertThat(again.recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
            assertThat(LogContents.readAll(again)).hasSize(kept.size() + 1);
            again.close();
        }
    }

    @Test
    void reportsDamageThatAppearsWhileItIsOpen() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        List<Long> told = new ArrayList<>();
        PartitionLog log = openTelling(stored, told);
        stored.disk.flipBit(stored.logFiles().get(1), 100, 3); // a record of its first entry
        long next = log.logStartOffset();
        do {
            next = log.scrub(next, 300);
        } while (next != log.logStartOffset());
        assertThat(log.damage()).hasSize(1);
        assertThat(told).hasSize(1);
        long from = log.damage().get(0).fromOffset();
        assertThat(log.read(from, Long.MAX_VALUE, 100)).isInstanceOf(LogReadResult.Damaged.class);
        long before = stored.entries.stream().filter(e -> e.endOffset() <= from).count();
        assertThat(LogContents.read(log, 0, from, 300)).hasSize((int) before);
        log.abandon();
    }

    /** Opens the log and adds the offset of each reported damage to {@code told}. */
    private static PartitionLog openTelling(StoredLog stored, List<Long> told) throws IOException {
        return stored.open(
                new LogListener() {
                    @Override
                    public void damageFound(PartitionLog of, DamagedRange damage) {
                        told.add(damage.fromOffset());
                    }
                });
    }

    /**
     * A read must return all entries before the damage at once, even if an index points at the
     * damaged one. Otherwise it would return one entry at a time.
     */
    @Test
    void readsAllInFrontOfTheDamageAtOnce() throws IOException {
        List<Integer> positions = positionsOfEntries(new StoredLog(Left.CLOSED));
        assertThat(positions).hasSizeGreaterThan(5);
        for (int damaged = 1; damaged < positions.size(); damaged++) {
            StoredLog stored = new StoredLog(Left.CLOSED);
            PartitionLog log = stored.open();
            stored.disk.flipBit(stored.logFiles().get(0), positions.get(damaged), 0);
            long before = stored.entries.get(damaged - 1).endOffset();
            assertThat(LogContents.read(log, 0, before, 1 << 20)).hasSize(damaged);
            try (LogSlice slice = (LogSlice) log.readVerified(0, Long.MAX_VALUE, 1 << 20)) {
                assertThat(slice.nextOffset()).as("entry %s is damaged", damaged).isEqualTo(before);
            }
            log.abandon();
        }
    }

    /** Returns the positions of the entries in the first file. */
    private static List<Integer> positionsOfEntries(StoredLog stored) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(stored.disk.contents(stored.logFiles().get(0)));
        List<Integer> positions = new ArrayList<>();
        for (int at = 0; at < bytes.limit(); at += RecordBatchLayout.entryBytes(bytes, at)) {
            positions.add(at);
        }
        return positions;
    }

    /**
     * A truncation must read the segment that it shortens. It has to report damage there, because
     * retries would fail for ever.
     */
    @Test
    void reportsDamageThatACutMeets() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        List<Long> told = new ArrayList<>();
        PartitionLog log = openTelling(stored, told);
        stored.disk.flipBit(stored.logFiles().get(0), positionsOfEntries(stored).get(1), 0);
        long end = stored.entries.get(4).endOffset();
        assertThatThrownBy(() -> log.truncateTo(end, TruncationReason.OUT_OF_ISR_AND_ELR))
                .isInstanceOf(LogFailedException.class)
                .hasMessageContaining("is damaged at byte");
        long damaged = stored.entries.get(0).endOffset();
        assertThat(told).containsExactly(damaged);
        assertThat(log.damage()).extracting(DamagedRange::fromOffset).containsExactly(damaged);
        assertThat(log.truncateTo(damaged, TruncationReason.OUT_OF_ISR_AND_ELR)).isEqualTo(damaged);
        assertThat(log.damage()).isEmpty();
        log.abandon();
    }

    /** Otherwise a replica would start inside an entry that no leader could send. */
    @Test
    void nobodyBeginsWhereTheFirstEntryIsDamaged() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        PartitionLog log = stored.open();
        log.advanceHighWatermark(log.logEndOffset());
        log.advanceLogStart(1); // inside the first entry
        assertThat(log.restartPoint().offset()).isZero();
        stored.disk.flipBit(stored.logFiles().get(0), 0, 0);
        assertThatThrownBy(log::restartPoint)
                .isInstanceOf(DamagedFileException.class)
                .hasMessageContaining("is damaged at byte 0");
        log.abandon();
    }

    /** Only the checksum of the body covers the last offset, and searches do not read bodies. */
    @Test
    void noticesAWrongLastOffset() throws IOException {
        for (int bit = 0; bit < 31; bit++) {
            StoredLog stored = new StoredLog(Left.CLOSED);
            PartitionLog log = stored.open();
            stored.disk.flipBit(
                    stored.logFiles().get(0),
                    RecordBatchLayout.LAST_OFFSET_DELTA_POSITION + bit / 8,
                    bit % 8);
            assertThat(log.read(1, Long.MAX_VALUE, 300)) // second record of the first entry
                    .as("bit %s", bit)
                    .isInstanceOf(LogReadResult.Damaged.class);
            assertThat(log.damage()).hasSize(1);
            assertThat(log.damage().get(0).fromOffset()).isZero();
            assertThat(LogContents.read(log, 2, log.logEndOffset(), 300))
                    .isEqualTo(stored.entries.subList(1, stored.entries.size()));
            log.abandon();
        }
    }

    // Valid bytes in the wrong place

    /** Appends {@code bytes} to the last file of the log. */
    private static void writeBehindTheTail(StoredLog stored, ByteBuffer bytes) throws IOException {
        Path last = stored.logFiles().get(stored.logFiles().size() - 1);
        try (LogFile file = stored.disk.open(last, OpenMode.READ_WRITE)) {
            file.write(file.size(), bytes.duplicate());
            file.force();
        }
    }

    @Test
    void doesNotAdoptEntriesOfAnotherPartition() throws IOException {
        for (TopicPartition other :
                List.of(
                        new TopicPartition("orders", new TopicId(1, 2), 4),
                        new TopicPartition("orders", new TopicId(9, 9), 3))) {
            StoredLog stored = new StoredLog(Left.KILLED);
            Entry strayed = Entry.stored(other, SampleBatches.batch("strayed"), stored.end(), 9, 0);
            writeBehindTheTail(stored, strayed.bytes());
            assertNothingAdopted(stored);
        }
    }

    @Test
    void doesNotAdoptStaleEntriesOfItsOwn() throws IOException {
        for (int back = 1; back <= 8; back++) {
            StoredLog stored = new StoredLog(Left.KILLED);
            Entry stale = stored.entries.get(stored.entries.size() - back);
            writeBehindTheTail(stored, stale.bytes());
            assertNothingAdopted(stored);
        }
        StoredLog stored = new StoredLog(Left.KILLED);
        Entry ofAnOldEpoch =
                Entry.stored(PARTITION, SampleBatches.batch("cut long ago"), stored.end(), 2, 0);
        writeBehindTheTail(stored, ofAnOldEpoch.bytes());
        assertNothingAdopted(stored);
    }

    private static void assertNothingAdopted(StoredLog stored) throws IOException {
        PartitionLog log = stored.open();
        assertThat(log.recoveryReport().outcome()).isIn(Outcome.CUT, Outcome.SUSPECT);
        assertThat(LogContents.readAll(log)).isEqualTo(stored.entries);
        log.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refusesNewerEntriesAndChangesNothing(boolean byFlag) throws IOException {
        for (Left left : Left.values()) {
            StoredLog stored = new StoredLog(left);
            writeBehindTheTail(stored, newer(stored.end(), byFlag));
            Map<String, List<Byte>> before = stored.bytes();
            assertThatThrownBy(stored::open).isInstanceOf(NewerFormatException.class);
            assertThat(stored.bytes()).isEqualTo(before);
            assertThat(stored.disk.openHandles()).isZero();
        }
    }

    private static ByteBuffer newer(long offset, boolean byFlag) {
        Entry entry = Entry.stored(PARTITION, SampleBatches.batch("from the future"), offset, 9, 0);
        ByteBuffer bytes = ByteBuffer.allocate(entry.sizeBytes()).put(entry.bytes().duplicate());
        bytes.flip();
        if (byFlag) {
            bytes.put(
                    RecordBatchLayout.FLAGS_POSITION,
                    (byte) RecordBatchLayout.FLAG_EXTENDED_HEADER);
        } else {
            bytes.put(RecordBatchLayout.COMPRESSION_POSITION, (byte) 17);
        }
        bytes.order(ByteOrder.LITTLE_ENDIAN)
                .putInt(RecordBatchLayout.CRC_POSITION, RecordBatchLayout.computeBodyCrc(bytes, 0));
        RecordBatchLayout.stamp(bytes, 0, offset, 9, 0, PARTITION.topicId(), PARTITION.partition());
        return bytes;
    }
}
