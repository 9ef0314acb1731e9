// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.BrokenInvariantException;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the checks of a log and of the journal find broken states, and accept those that
 * faults leave. No method can break an invariant, so the tests change private fields.
 */
class LogInvariantsTest {
    private static final LogConfig CONFIG = LogConfig.DEFAULT.withSegmentBytes(1024);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private JournaledNode node;
    private PartitionLog log;

    @BeforeEach
    void fillLog() throws IOException {
        node = new JournaledNode(disk, 16 * 4096);
        log = filledLog(node);
        log.checkInvariants();
        node.journal.checkInvariants();
    }

    /**
     * Returns a log with segments at 0, 3 and 6. It starts at 1, is committed below 5, has its
     * recovery point at 7, and ends at 8 with a copy in the journal.
     */
    private static PartitionLog filledLog(JournaledNode node) throws IOException {
        PartitionLog log = node.open(0, CONFIG, LogListener.NONE);
        for (int i = 0; i < 8; i++) {
            log.appendAsLeader(SampleBatches.batch(".".repeat(200)), 1);
            var _ = log.whenDurable(log.logEndOffset());
            node.runAll();
        }
        log.advanceHighWatermark(5);
        log.advanceLogStart(1);
        assertThat(log.segments()).map(Segment::baseOffset).containsExactly(0L, 3L, 6L);
        return log;
    }

    @ParameterizedTest
    @CsvSource({
        "claims.highWatermark, 0, log start 1 > high watermark 0",
        "claims.highWatermark, 4, stored high watermark 5 > high watermark 4",
        "claims.highWatermark, 9, high watermark 9 > log end 8",
        "claims.recoveryPoint, 6, stored recovery point 7 > recovery point 6",
        "claims.recoveryPoint, 9, recovery point 9 > log end 8",
        "claims.logStartOffset, 2, stored log start 1 != log start 2",
        "claims.compactedEndOffset, -1, stored compacted end 0 > compacted end -1",
        "claims.compactedEndOffset, 9, compacted end 9 > log end 8",
        "claims.tombstoneHorizon, -1, stored horizon 0 > tombstone horizon -1",
        "claims.fsyncedEnd.highWatermark, 6, noted high watermark 6 > high watermark 5",
        "claims.fsyncedEnd.offset, 8, fsynced-end 8 > forced end 7",
        "durability.groupCommit.durableEndOffset, 0, log start 1 > forced end 0",
        "durability.groupCommit.durableEndOffset, 6, stored recovery point 7 > forced end 6",
        "durability.groupCommit.durableEndOffset, 9, forced end 9 > log end 8"
    })
    void logFindsAWrongOffset(String path, long offset, String message) {
        set(log, path, offset);
        assertLogIsBroken(message);
    }

    @Test
    void logFindsWrongSegments() {
        List<Segment> all = log.segments();
        set(log, "segments.current", List.of());
        assertLogIsBroken("the log has no segment");
        set(log, "segments.current", List.of(all.get(1), all.get(0), all.get(2)));
        assertLogIsBroken("segment 0 follows segment 3");
        set(log, "segments.current", List.of(all.get(0), all.get(2)));
        assertLogIsBroken("segment 6 follows one that ends at 3");
        set(log, "segments.current", all.subList(1, 3));
        assertLogIsBroken("first segment 3 > log start 1");
        set(log, "segments.unforced", all.subList(1, 2));
        assertLogIsBroken("a segment was closed, but the next round would not force the directory");
    }

    @Test
    void logFindsACallerThatNoRoundWouldServe() throws IOException {
        log.appendAsLeader(SampleBatches.batch("waits"), 1);
        GroupCommit rounds = (GroupCommit) get(get(log, "durability"), "groupCommit");
        var _ = rounds.whenDurable(9);
        log.checkInvariants();
        set(rounds, "scheduled", false);
        assertLogIsBroken("a caller waits, but no round runs or is scheduled");
        set(rounds, "failure", new IOException("fsync failed"));
        assertLogIsBroken("a caller waits although the log has failed");
        set(rounds, "durableEndOffset", 9L);
        assertLogIsBroken("a caller waits for 9, but the forced end is 9");
        set(rounds, "waiting", 2);
        assertLogIsBroken("2 callers are counted, but 1 wait");
    }

    @Test
    void logFindsDurableBytesThatNoCopyCovers() {
        Object copies = ((Optional<?>) get(get(log, "durability"), "copies")).orElseThrow();
        set(copies, "durablePosition", 2L);
        set(copies, "coveredPosition", 1L);
        assertLogIsBroken("durable position 2 > covered position 1");
    }

    @Test
    void logFindsWrongEpochs() {
        LeaderEpochs epochs = (LeaderEpochs) get(log, "epochs");
        epochs.begin(2, 9);
        assertLogIsBroken("leader epoch 2 begins above the log end 8");
        epochs.begin(3, 7);
        assertLogIsBroken("latest leader epoch 3 != epoch of the last entry 1");
    }

    @Test
    void closedLogIsStillChecked() throws IOException {
        log.close();
        log.checkInvariants();
        set(log, "claims.highWatermark", 9L);
        assertLogIsBroken("high watermark 9 > log end 8");
    }

    @Test
    void logDoesNotJudgeAChangeInProgress() {
        LogGuard guard = (LogGuard) get(log, "guard");
        guard.lock();
        try {
            set(log, "claims.highWatermark", 9L);
            log.checkInvariants();
        } finally {
            guard.unlock();
        }
        assertLogIsBroken("high watermark 9 > log end 8");
    }

    @Test
    void failedLogMayEndBelowItsStart() throws IOException {
        long before = disk.operations();
        log.restartAt(LogExport.withoutProducers(100));
        boolean endedBelowItsStart = false;
        for (long nth = 1; nth <= disk.operations() - before; nth++) {
            SimulatedDisk failing = new SimulatedDisk(1);
            PartitionLog failed = filledLog(new JournaledNode(failing, 16 * 4096));
            failing.stopAt(failing.operations() + nth, StopMode.BEFORE);
            assertThatThrownBy(() -> failed.restartAt(LogExport.withoutProducers(100)))
                    .isInstanceOf(IOException.class);
            failed.checkInvariants();
            endedBelowItsStart |= failed.logEndOffset() < failed.logStartOffset();
        }
        assertThat(endedBelowItsStart).isTrue();
    }

    @Test
    void damagedLogMayHaveAGapUntilItIsRepaired() throws IOException {
        Path middle = log.segments().get(1).path();
        log.close();
        disk.deleteQuietly(middle);

        log = node.open(0, CONFIG, LogListener.NONE);
        assertThat(log.segments()).map(Segment::baseOffset).containsExactly(0L, 6L);
        log.checkInvariants();

        log.truncateTo(3, TruncationReason.OUT_OF_ISR_AND_ELR);
        log.checkInvariants();
        set(log, "claims.highWatermark", 4L);
        assertLogIsBroken("high watermark 4 > log end 3");
    }

    @ParameterizedTest
    @CsvSource({
        "durableEnd, -1000, first block .* > durable end .*",
        "durableEnd, 1, durable end .* > next block .*",
        "next, 1, '.* takes records, but blocks .* were not written'",
        "next, 1000, blocks up to .* would overwrite block .*",
        "forcedBytes, -100000, stored forced bytes .* > forced bytes .*"
    })
    void journalFindsAWrongPlace(String name, long error, String pattern) {
        set(node.journal, name, (long) get(node.journal, name) + error);
        assertJournalIsBroken(pattern);
    }

    @Test
    void journalFindsRecordsThatItDoesNotCount() throws IOException {
        log.appendAsLeader(SampleBatches.batch("waits"), 1);
        node.journal.checkInvariants();
        set(node.journal, "emptied", true);
        assertJournalIsBroken("the journal counts as empty, but has records");
    }

    private void assertLogIsBroken(String message) {
        assertThatThrownBy(log::checkInvariants)
                .isInstanceOf(BrokenInvariantException.class)
                .hasMessage(message);
    }

    private void assertJournalIsBroken(String pattern) {
        assertThatThrownBy(node.journal::checkInvariants)
                .isInstanceOf(BrokenInvariantException.class)
                .hasMessageMatching(pattern);
    }

    private static Object get(Object owner, String name) {
        try {
            return field(owner, name).get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(name, e);
        }
    }

    /** Sets a field. Dots in {@code path} lead from one object to the next. */
    private static void set(Object owner, String path, Object value) {
        int dot = path.indexOf('.');
        if (dot >= 0) {
            set(get(owner, path.substring(0, dot)), path.substring(dot + 1), value);
            return;
        }
        try {
            field(owner, path).set(owner, value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(path, e);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
