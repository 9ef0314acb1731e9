// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.AbortHistory.entryAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.transaction.AbortFile;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Aborted ranges on disk (T14). */
class AbortIndexTest {
    private static final int SMALL = 2_048;
    private static final int LARGE = 1 << 20;

    private static AbortHistory history(int segmentBytes, int aborts) throws IOException {
        AbortHistory history = new AbortHistory(1, segmentBytes);
        history.alternate(aborts);
        history.commitAll();
        return history;
    }

    private static AbortedRanges aborted(AbortHistory history) {
        return history.log.visibility(history.log.logEndOffset()).aborted();
    }

    @ParameterizedTest
    @ValueSource(ints = {SMALL, LARGE})
    void historyGrowsNeitherMemoryNorSnapshots(int segmentBytes) throws IOException {
        AbortHistory history = history(segmentBytes, 100);
        history.log.close();
        history.open();
        history.disk.onBeforeWrite(file -> {
            throw new AssertionError("a reader had to rebuild a block");
        });

        history.check();

        assertThat(history.log.offsetOfTime(0, history.log.visibility(600)).orElseThrow().offset())
                .isEqualTo(3);
        for (ProducerSnapshot snapshot :
                ProducerSnapshot.list(history.disk, history.log.directory())) {
            assertThat(snapshot.read(10).transactions().aborted().size())
                    .isLessThanOrEqualTo(AbortHistory.MAX_IN_MEMORY);
        }
    }

    @Test
    void anOpenTransactionKeepsNoHistoryInMemory() throws IOException {
        AbortHistory history = history(LARGE, 0);
        history.write(2);
        history.alternate(600);
        history.check();

        history.write(2);
        history.end(2, 1);

        history.check(history.log, 3_100);
        history.check();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readersRebuildADamagedShortOrMissingFile(boolean reopen) throws IOException {
        for (int position = 0; position < 256; position += 4) {
            AbortHistory history = history(LARGE, 9);
            Path file = history.files(AbortFile.SUFFIX).get(0);
            history.disk.flipBit(file, position, 0);
            check(history, reopen);
            history.disk.truncateQuietly(file, Math.min(position, history.disk.size(file)));
            check(history, reopen);
            history.disk.deleteQuietly(file);
            check(history, reopen);
            assertThat(history.disk.hasFile(file)).isTrue();
        }
    }

    private static void check(AbortHistory history, boolean reopen) throws IOException {
        if (reopen) {
            history.log.close();
            history.open();
        }
        history.check();
    }

    @Test
    void aLogWithoutCheckpointOrSnapshotsShowsNoAbortedRecord() throws IOException {
        AbortHistory history = history(LARGE, 20);
        history.log.advanceLogStart(118);
        for (String suffix : new String[] {LogCheckpointFile.FILE_NAME, ProducerSnapshot.SUFFIX}) {
            history.log.close();
            history.files(suffix).forEach(history.disk::deleteQuietly);
            history.open();
            history.check();
        }
    }

    @Test
    void theRestOfATrimmedSegmentShowsNoAbortedRecord() throws IOException {
        AbortHistory history = history(8 << 20, 20);
        history.write(2); // its transaction spans the new log start
        for (int i = 0; i < 2; i++) {
            history.log.appendAsLeader(SampleBatches.batch("k=" + "x".repeat(550_000)), 0);
        }
        long startOffset = history.log.logEndOffset();
        history.write(2);
        history.write(2);
        history.alternate(20);
        history.end(2, 2);
        history.commitAll();
        history.log.advanceLogStart(startOffset);

        assertThat(new LogCompactor(history.log, 1 << 10).freeTrimmedSpace()).isTrue();

        assertThat(history.log.segments().get(0).baseOffset()).isEqualTo(startOffset);
        check(history, false);
        check(history, true);
    }

    @Test
    void aRebuildDoesNotGuessWhatADamagedMarkerSaid() throws IOException {
        AbortHistory history = history(LARGE, 20);
        ByteBuffer batch = entryAt(history.log, 0);
        history.files(AbortFile.SUFFIX).forEach(history.disk::deleteQuietly);
        history.disk.flipBit(history.files(".log").get(0), batch.limit() + 85, 1); // its count

        assertThatThrownBy(() -> aborted(history).contains(batch, 0))
                .hasCauseInstanceOf(DamagedFileException.class);

        assertThat(history.log.damage()).isNotEmpty();
        history.check(history.log, 3);
    }

    @Test
    void recoveryDoesNotBelieveADamagedMarker() throws IOException {
        AbortHistory history = history(LARGE, 2);
        history.log.checkpoint();
        int marker = entryAt(history.log, 0).limit();
        history.disk.flipBit(history.files(".log").get(0), marker + 85, 1); // its count
        history.disk.processCrash();

        history.open();

        history.check();
        assertThat(history.log.damage()).isNotEmpty();
    }

    @Test
    void transactionsContinueWhileTheFilesCannotBeWritten() throws IOException {
        AbortHistory history = history(SMALL, 0);
        history.disk.refuseDescriptors(path -> path.toString().endsWith(AbortFile.SUFFIX));
        history.alternate(20);
        history.check();
        assertThat(history.files(AbortFile.SUFFIX)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void truncationOfAMarkerUndoesTheBlocksOfEarlierSegments(int committed) throws IOException {
        AbortHistory history = history(SMALL, 1);
        history.write(2);
        history.alternate(10);
        long marker = history.log.logEndOffset();
        history.end(2, committed);
        history.alternate(10);
        history.check();
        history.disk.powerCut(PowerCut.KEEP_ALL);
        history.open();

        history.truncate(marker);
        history.end(2, 1 - committed);
        history.alternate(10);
        history.commitAll();
        history.check();
        history.disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        history.open();
        history.check();
    }

    @ParameterizedTest
    @ValueSource(strings = {"compaction", "retention", "truncation", "stop"})
    void aReaderThatIsOvertakenMustReadAgain(String by) throws IOException {
        AbortHistory history = history(SMALL, 20);
        AbortedRanges before = aborted(history);
        ByteBuffer batch = entryAt(history.log, 0);

        switch (by) {
            case "compaction" -> history.compact();
            case "retention" -> history.log.advanceLogStart(100);
            case "truncation" -> history.truncate(2);
            default -> history.log.close();
        }

        assertThatThrownBy(() -> before.contains(batch, 0))
                .hasCauseInstanceOf(SliceRevokedException.class);
    }

    @Test
    void retentionAndCompactionDeleteTheFiles() throws IOException {
        AbortHistory history = history(SMALL, 20);
        Path first = history.files(AbortFile.SUFFIX).get(0);
        history.log.advanceLogStart(43); // inside an aborted batch
        assertThat(history.files(AbortFile.SUFFIX)).doesNotContain(first).hasSizeGreaterThan(1);
        history.check();

        history.compact();

        assertThat(history.files(AbortFile.SUFFIX)).isEmpty();
        history.check();
    }

    @Test
    void aNewOrRestartedReplicaWritesItsOwnFiles() throws IOException {
        AbortHistory history = history(SMALL, 20);
        try (PartitionLog replica = history.open("replica")) {
            for (int round = 0; round < 2; round++) {
                history.truncate(30);
                history.randomAppends(80);
                replica.restartAt(history.log.restartPoint());
                while (replica.logEndOffset() < history.log.logEndOffset()) {
                    long next = replica.logEndOffset();
                    assertThat(
                                    replica.appendAsFollower(
                                            entryAt(history.log, next), next, OptionalInt.empty()))
                            .isInstanceOf(FollowerAppendResult.Appended.class);
                }
                history.check(replica, 0);
            }
        }
    }

    @Test
    void aLogKeepsFormat3UntilItsNodeOpensIt() throws IOException {
        AbortHistory history = new AbortHistory(1, SMALL, /* byNode= */ false);
        history.alternate(7);
        check(history, true);
        assertThat(history.files(AbortFile.SUFFIX)).isEmpty();
        assertThat(history.files(ProducerSnapshot.SUFFIX))
                .allMatch(file -> history.disk.contents(file)[4] == 2);

        history.reopen(true);
        history.log.rollIfTooOld();

        assertThat(history.files(AbortFile.SUFFIX)).isNotEmpty();
        history.alternate(20);
        history.reopen(false);
        check(history, true);
    }

    @Test
    void recentEntriesNeedNoDisk() throws IOException {
        AbortHistory history = history(LARGE, 20);
        history.disk.refuseDescriptors(path -> true);

        assertThat(history.log.readRecent(60, 120, LARGE)).isEmpty();
        assertThat(
                        aborted(history)
                                .contains(
                                        history.log
                                                .readRecent(114, 120, LARGE)
                                                .orElseThrow()
                                                .entries(),
                                        0))
                .isTrue();
    }

    @Test
    void recentEntriesLackWhatCompactionRemoved() throws IOException {
        AbortHistory history = history(SMALL, 0);
        history.reopen(false);
        history.alternate(7);
        assertThat(history.log.readRecent(0, 2, LARGE)).isPresent();

        history.compact();

        assertThat(history.log.readRecent(0, 2, LARGE)).isEmpty();
    }

    @Test
    void aCrashAtAnyDiskOperationChangesNoOutcome() throws IOException {
        crashEverywhere(0);
    }

    @Test
    @Tag("soak")
    void crashesInManyHistoriesChangeNoOutcome() throws IOException {
        for (int seed = 1; seed <= 40; seed++) {
            crashEverywhere(seed);
        }
    }

    private static void crashEverywhere(int seed) throws IOException {
        for (int operation = 1; ; operation++) {
            AbortHistory history = new AbortHistory(seed, seed % 4 == 3 ? LARGE : SMALL);
            history.disk.stopAt(
                    history.disk.operations() + operation,
                    List.of(StopMode.values()).get(seed % StopMode.values().length));
            try {
                for (int step = 0; step < 5; step++) {
                    history.step(seed + step);
                }
            } catch (IOException e) {
                assertThat(history.disk.isPowerOff()).as("%s", e).isTrue();
            }
            if (!history.disk.isPowerOff()) {
                return;
            }
            try {
                recover(
                        history,
                        List.of(PowerCut.values())
                                .get((seed + operation) % PowerCut.values().length));
            } catch (AssertionError | IOException e) {
                throw new AssertionError("seed " + seed + ", operation " + operation, e);
            }
        }
    }

    private static void recover(AbortHistory history, PowerCut cut) throws IOException {
        history.disk.powerCut(cut);
        history.open();
        if (!history.log.damage().isEmpty()) { // a hole among appends that were not forced
            history.truncate(history.log.damage().get(0).fromOffset());
        }
        history.check();
        history.randomAppends(30);
        history.check();
    }
}
