// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.JournaledNode.DATA;
import static io.taffrail.logstore.JournaledNode.JOURNAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogVerifier;
import io.taffrail.logstore.journal.JournalStatus;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.Operation.Kind;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of the journal's rules (P25), one history for each. */
class JournalTest {
    private static final int PAGE = 4096;
    private static final int PAGES = 16;
    private static final int LOG_COUNT = 10;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final List<String> forced = new ArrayList<>();
    private final List<Duration> slow = new ArrayList<>();
    private final List<PartitionLog> logs = new ArrayList<>();
    private JournaledNode node;

    @BeforeEach
    void startWithOneRecordInEachLog() throws IOException {
        start();
        appendToAll(); // each log takes its key
        disk.onBeforeForce(path -> forced.add(path.getFileName().toString()));
    }

    private void start() throws IOException {
        start(PAGES * PAGE);
    }

    private void start(int journalBytes) throws IOException {
        node = new JournaledNode(disk, journalBytes);
        logs.clear();
        for (int i = 0; i < LOG_COUNT; i++) {
            logs.add(open(i));
        }
    }

    private PartitionLog open(int number) throws IOException {
        return node.open(
                number,
                LogConfig.DEFAULT,
                new LogListener() {
                    @Override
                    public void ioSlow(PartitionLog log, Duration duration) {
                        slow.add(duration);
                    }
                });
    }

    private void cutPowerAndStart() throws IOException {
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        start();
    }

    private static CompletableFuture<Void> append(PartitionLog log, String value)
            throws IOException {
        assertThat(log.appendAsLeader(SampleBatches.batch(value), 1))
                .isInstanceOf(AppendResult.Appended.class);
        return log.whenDurable(log.logEndOffset());
    }

    private void acknowledge(PartitionLog log, String value) throws IOException {
        CompletableFuture<Void> durable = append(log, value);
        node.runAll();
        assertThat(durable).isCompleted();
    }

    private void appendToAll() throws IOException {
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (PartitionLog log : logs) {
            all.add(append(log, "value"));
        }
        assertThat(all).noneMatch(CompletableFuture::isDone);
        node.runAll();
        assertThat(all).allSatisfy(durable -> assertThat(durable).isCompleted());
    }

    private void requireAll(Outcome outcome, long endOffset) {
        assertThat(logs)
                .allSatisfy(log -> {
                    assertThat(log.recoveryReport().outcome()).isEqualTo(outcome);
                    assertThat(log.logEndOffset()).isEqualTo(endOffset);
                });
    }

    private List<String> values(int number) throws IOException {
        return LogContents.readAll(logs.get(number)).stream()
                .map(entry -> entry.records().get(0).value())
                .toList();
    }

    /** With 9 rounds, a checkpoint has begun and waits for more. */
    @ParameterizedTest
    @ValueSource(ints = {1, 9})
    void aQuietJournalErasesItsRecordsAndGoesOn(int rounds) throws IOException {
        Path file = JournaledNode.DATA.resolve("journal");
        for (int i = 0; i < rounds; i++) {
            acknowledge(logs.get(0), "secret");
        }
        node.journal.eraseOldRecords();
        node.runAll();
        assertThat(disk.contents(file)).asString().contains("secret");

        node.journal.eraseOldRecords();
        assertThat(node.journal.status().state()).isEqualTo(JournalStatus.State.IN_USE);
        node.runAll();
        node.journal.checkInvariants();
        assertThat(disk.contents(file)).asString().doesNotContain("secret");
        acknowledge(logs.get(0), "later");
        assertThat(disk.contents(file)).asString().contains("later").doesNotContain("secret");
        cutPowerAndStart();
        assertThat(logs.get(0).logEndOffset()).isEqualTo(rounds + 2);
        assertThat(logs.get(1).logEndOffset()).isOne();
    }

    @Test
    void oneFsyncServesAllLogs() throws IOException {
        appendToAll();

        assertThat(forced).containsExactly("journal");
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 2);
        assertThat(logs.get(0).recoveryReport().knownDurableEndOffset()).isEqualTo(2);
    }

    @Test
    void aNewLogForcesOnlyItsCheckpointAndAnUnusedOneClosesWithoutTheDisk() throws IOException {
        PartitionLog log = open(LOG_COUNT);
        assertThat(forcedFiles()).containsExactly("checkpoint.tmp");
        long operations = disk.operations();
        log.close();
        assertThat(disk.operations()).isEqualTo(operations);
    }

    @Test
    void aLogWhoseRecoveryPointIsAtItsEndRestsWithOneFsync() throws IOException {
        logs.get(0).advanceHighWatermark(1);
        logs.get(0).checkpoints().rest();
        assertThat(logs.get(0).checkpoints().isAtRest()).isTrue();
        assertThat(forced).containsExactly("fsynced-end");
        cutPowerAndStart();
        assertThat(logs.get(0).highWatermark()).isOne();
    }

    @Test
    void smallAppendsAreAcknowledgedWhileTheCheckpointIsForced() throws IOException {
        PartitionLog log = logs.get(0);
        acknowledge(log, "before");
        log.flush();
        List<Duration> reported = new ArrayList<>();
        disk.onBeforeForce(path -> {
            if (path.endsWith("checkpoint.tmp")) {
                assertThat(CompletableFuture.runAsync(() -> acknowledgeMeanwhile(log)))
                        .succeedsWithin(Duration.ofSeconds(10));
                node.clock.advance(Duration.ofSeconds(7));
                log.reportSlowIo(Duration.ofSeconds(5));
                reported.addAll(slow);
            }
        });

        log.checkpoints().store();

        assertThat(reported).containsExactly(Duration.ofSeconds(7));
        disk.onBeforeForce(path -> {});
        cutPowerAndStart();
        assertThat(values(0)).containsExactly("value", "before", "meanwhile");
    }

    private void acknowledgeMeanwhile(PartitionLog log) {
        try {
            acknowledge(log, "meanwhile");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> forcedFiles() {
        return forced.stream()
                .filter(name -> !name.equals("logs") && !name.startsWith("orders-"))
                .toList();
    }

    @Test
    void aSmallLogClosesWithOneFileAndKeepsItsProducers() throws IOException {
        var _ = logs.get(0).appendAsLeader(SampleBatches.batch(7, 0, 0, "once"), 1);
        logs.get(0).flush();
        forced.clear();
        logs.get(0).close();
        assertThat(forcedFiles()).containsExactly("checkpoint.tmp");
        cutPowerAndStart();
        assertThat(logs.get(0).appendAsLeader(SampleBatches.batch(7, 0, 0, "once"), 1))
                .isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void afterACrashLogsKeepTheirKeysAndANewEpochSharesOneFsync() throws IOException {
        appendToAll();
        cutPowerAndStart();
        assertThat(forced).doesNotContain("checkpoint.tmp");
        forced.clear();
        for (PartitionLog log : logs) {
            log.appendAsLeader(SampleBatches.batch("new epoch"), 2);
            var _ = log.whenDurable(3);
        }
        node.runAll();
        assertThat(forced).containsExactly("journal");
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 3);
        assertThat(logs.get(0).epochOf(1)).hasValue(1);
        assertThat(logs.get(0).epochOf(2)).hasValue(2);
        assertThat(
                        LogVerifier.run(
                                        new LogFiles(
                                                disk,
                                                JournaledNode.directory(0),
                                                JournaledNode.partition(0)))
                                .isSound())
                .isTrue();
    }

    @Test
    void aKeyThatWasKeptIsNotGivenOutAgain() throws IOException {
        cutPowerAndStart();
        acknowledge(logs.get(0), "truncated");
        acknowledge(logs.get(0), "truncated too");
        logs.get(0).truncateTo(1, TruncationReason.OUT_OF_ISR_AND_ELR);
        acknowledge(logs.get(0), "new");
        cutPowerAndStart();
        assertThat(values(0)).containsExactly("value", "new");
        requireClean(0);
    }

    @Test
    void aLogThatTheSameProcessOpensAgainDropsItsKey() throws IOException {
        cutPowerAndStart();
        logs.get(0).abandon();
        open(0).abandon();
        assertThat(openWithoutJournal().logEndOffset()).isOne();
    }

    @Test
    void theStatusShowsUseAndFailures() throws IOException {
        appendToAll();
        assertThat(node.journal.status())
                .isEqualTo(new JournalStatus(JournalStatus.State.IN_USE, PAGE, PAGES * PAGE));

        acknowledge(logs.get(0), "x".repeat(62_000));
        assertThat(node.journal.status().state()).isEqualTo(JournalStatus.State.FULL);

        disk.failNext(Operation.matching(Kind.FORCE, "journal"), new IOException("bad sector"));
        appendToAll();
        assertThat(node.journal.status().state()).isEqualTo(JournalStatus.State.FAILED);

        node.journal.close();
        assertThat(node.journal.status().state()).isEqualTo(JournalStatus.State.OFF);
    }

    @Test
    void aLargeAppendIsWrittenOnceAndLaterOnesReturnToTheJournal() throws IOException {
        CompletableFuture<Void> large = append(logs.get(0), "x".repeat(200_000));
        acknowledge(logs.get(0), "behind it");
        assertThat(large).isCompleted();
        assertThat(forced).containsExactly("00000000000000000000.log");

        acknowledge(logs.get(0), "later");

        assertThat(forced).containsExactly("00000000000000000000.log", "journal");
        cutPowerAndStart();
        assertThat(logs.get(0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void aLogWithBurstsOfSmallAppendsStaysOutOfTheJournalUntilTheyEnd() throws IOException {
        appendBurst();
        forced.clear();

        appendBurst();
        acknowledge(logs.get(0), "first calm append");
        assertThat(forced).containsOnly("00000000000000000000.log");
        forced.clear();

        acknowledge(logs.get(0), "second calm append");
        assertThat(forced).containsExactly("journal");
        cutPowerAndStart();
        assertThat(logs.get(0).logEndOffset()).isEqualTo(1 + 2 * 10 + 2);
    }

    private void appendBurst() throws IOException {
        for (int i = 0; i < 9; i++) {
            var _ = append(logs.get(0), "x".repeat(20_000));
        }
        acknowledge(logs.get(0), "end of the burst");
    }

    @Test
    void aLogThatIsNeverIdleReturnsToTheJournal() throws IOException {
        PartitionLog log = logs.get(0);
        disk.onBeforeForce(path -> {
            if (forced.isEmpty()) {
                var _ = log.appendAsLeader(SampleBatches.batch("during the fsync"), 1);
            }
            forced.add(path.getFileName().toString());
        });
        acknowledge(log, "x".repeat(200_000));

        acknowledge(log, "later");

        assertThat(forced).containsExactly("00000000000000000000.log", "journal");
        cutPowerAndStart();
        assertThat(values(0)).endsWith("during the fsync", "later");
    }

    @Test
    void theJournalIsReusedAndStaysWithinItsSize() throws IOException {
        int rounds = 3 * PAGES + PAGES / 4; // to the end of the sixth checkpoint
        for (int round = 0; round < rounds; round++) {
            appendToAll();
        }

        assertThat(forced).filteredOn("journal"::equals).hasSize(rounds);
        assertThat(forced).filteredOn(name -> name.endsWith(".log")).hasSize(6 * LOG_COUNT);
        assertThat(disk.size(JOURNAL)).isEqualTo(PAGES * PAGE);
        appendToAll();
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 2 + rounds);
    }

    @Test
    void aCheckpointIsSpreadOverAQuarterOfTheJournal() throws IOException {
        List<Long> logsForcedInRound = new ArrayList<>();
        for (int round = 0; round < PAGES * 3 / 4; round++) {
            appendToAll(); // takes one page
            logsForcedInRound.add(forced.stream().filter(name -> name.endsWith(".log")).count());
            forced.clear();
        }

        assertThat(logsForcedInRound)
                .containsExactly(0L, 0L, 0L, 0L, 0L, 0L, 0L, 1L, 2L, 3L, 2L, 2L);
    }

    @Test
    void logsAreForcedInTurnLongBeforeACheckpoint() throws IOException {
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        start(64 << 20);
        appendToAll();
        List<Path> segments = new ArrayList<>();
        disk.onBeforeForce(path -> {
            if (path.toString().endsWith(".log")) {
                segments.add(path);
            }
        });

        for (int round = 0; round < 3 * (512 << 10) / PAGE; round++) {
            appendToAll();
        }

        assertThat(segments).hasSize(3).doesNotHaveDuplicates();
    }

    @Test
    void aJournalThatRunsOutOfSpaceEndsItsCheckpointAtOnce() throws IOException {
        for (int round = 0; round < PAGES / 2; round++) {
            appendToAll();
        }
        disk.failNext(
                Operation.matching(Kind.WRITE, "journal"), new DiskFullException("no space", null));
        acknowledge(logs.get(0), "forced by its own log");
        forced.clear();

        acknowledge(logs.get(0), "in the journal again");

        assertThat(forced).containsExactly("journal");
    }

    @Test
    void aLogThatIsSetAsideAfterItsFlushChangedDoesNotStopTheJournal() throws IOException {
        appendToAll();
        logs.get(0).reconfigure(LogConfig.DEFAULT.withFlush(FlushPolicy.OS));
        logs.get(0).flushIfJournaled();
        logs.get(0).abandon();

        for (int round = 0; round < 2 * PAGES; round++) {
            acknowledge(logs.get(1), "others go on");
        }

        assertThat(node.journal.isRunning()).isTrue();
    }

    @Test
    void aLogWhoseFsyncFailedGetsItsRecordsFromTheReplay() throws IOException {
        appendToAll();
        disk.failNext(Operation.matching(Kind.FORCE, "*.log"), new IOException("bad sector"));
        assertThatThrownBy(logs.get(0)::flush).hasMessageContaining("bad sector");

        for (int round = 0; round < 2 * PAGES; round++) {
            acknowledge(logs.get(1), "others go on");
        }
        node.journal.close();
        cutPowerAndStart();

        assertThat(logs.get(0).logEndOffset()).isEqualTo(2);
        assertThat(logs.get(1).logEndOffset()).isEqualTo(2 + 2 * PAGES);
    }

    @Test
    void aReplayThatFailsKeepsTheJournalAndItsLogsClosed() throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.failNext(Operation.matching(Kind.FORCE, "*.log"), new IOException("bad sector"));

        assertThatThrownBy(this::start).hasMessageContaining("its replay failed: bad sector");
        acknowledge(open(LOG_COUNT), "a new log works");
        node.journal.close();

        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 2);
    }

    @Test
    void logsForceThemselvesAfterAnFsyncOfTheJournalFailed() throws IOException {
        appendToAll();
        disk.failNext(Operation.matching(Kind.FORCE, "journal"), new IOException("bad sector"));
        appendToAll();
        forced.clear();

        appendToAll();

        assertThat(forced).hasSize(LOG_COUNT).doesNotContain("journal");
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 4);
    }

    @Test
    void theJournalReturnsAfterTheDiskWasFull() throws IOException {
        disk.failNext(
                Operation.matching(Kind.WRITE, "journal"), new DiskFullException("full", null));
        appendToAll();
        forced.clear();

        appendToAll();

        assertThat(forced).containsExactly("journal");
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 3);
    }

    @Test
    void theReplayBringsNoTruncatedRecordBack() throws IOException {
        acknowledge(logs.get(0), "truncated");
        CompletableFuture<Void> waiting = append(logs.get(0), "truncated before its round");

        logs.get(0).truncateTo(1, TruncationReason.OUT_OF_ISR_AND_ELR);
        assertThat(waiting).isCompletedExceptionally();
        acknowledge(logs.get(0), "new");
        assertThat(logs.get(0).durableEndOffset()).isEqualTo(2);
        cutPowerAndStart();

        assertThat(values(0)).containsExactly("value", "new");
        requireClean(0);
    }

    private void requireClean(int number) {
        assertThat(logs.get(number).recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
    }

    @Test
    void theReplayWritesNothingIntoALogThatWasMadeAgain() throws IOException {
        acknowledge(logs.get(0), "deleted");
        logs.get(0).discard();
        node.delete(0);
        acknowledge(open(0), "new");

        cutPowerAndStart();

        assertThat(values(0)).containsExactly("new");
        requireClean(0);
    }

    @Test
    void aDeletedLogDoesNotHoldTheJournal() throws IOException {
        appendToAll();
        logs.remove(0).discard();

        for (int round = 0; round < 2 * PAGES; round++) {
            appendToAll();
        }

        assertThat(forced).filteredOn("journal"::equals).hasSize(1 + 2 * PAGES);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4, 13, 14, 100, 600, PAGE - 1, PAGE, PAGE + 600})
    void aFlippedBitMakesTheLogsSuspect(int position) throws IOException {
        appendToAll();
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.flipBit(JOURNAL, position, 3);

        start();

        requireSuspectOnce();
    }

    private void requireSuspectOnce() throws IOException {
        assertThat(logs)
                .extracting(log -> log.recoveryReport().outcome())
                .containsOnly(Outcome.SUSPECT);
        logs.get(0).suspicionReported();
        logs.get(0).noteHighWatermark();
        appendToAll();
        appendToAll();
        long end = logs.get(0).logEndOffset();
        cutPowerAndStart();
        requireClean(0);
        assertThat(logs.get(0).logEndOffset()).isEqualTo(end);
    }

    @ParameterizedTest
    @ValueSource(strings = {"journal", "journal-start"})
    void aMissingFileMakesTheLogsSuspectEvenIfTheStartEndsEarly(String name) throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.deleteQuietly(DATA.resolve(name));

        node = new JournaledNode(disk, PAGES * PAGE);
        cutPowerAndStart();

        requireSuspectOnce();
    }

    @Test
    void anEmptiedJournalMakesTheLogsSuspect() throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.truncateQuietly(JOURNAL, 0);

        start();

        requireSuspectOnce();
    }

    @ParameterizedTest
    @ValueSource(ints = {PAGE, 2 * PAGE + 600, 3 * PAGE})
    void aShortenedJournalMakesTheLogsSuspect(int size) throws IOException {
        for (int round = 0; round < 4; round++) {
            appendToAll();
        }
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.truncateQuietly(JOURNAL, size);
        start();

        assertThat(logs.get(LOG_COUNT - 1).logEndOffset()).isEqualTo(1 + size / PAGE);
        requireSuspectOnce();
    }

    @Test
    void aDamagedJournalIsKeptAndItsLaterRecordsContinueOtherLogs() throws IOException {
        acknowledge(logs.get(0), "in a damaged round");
        var _ = append(logs.get(1), "in a damaged block".repeat(100));
        acknowledge(logs.get(2), "behind that block");
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.flipBit(JOURNAL, 100, 1);
        disk.flipBit(JOURNAL, PAGE + 600, 1);
        byte[] damaged = disk.contents(JOURNAL);
        start();

        assertThat(logs.subList(0, 4))
                .extracting(PartitionLog::logEndOffset)
                .containsExactly(1L, 1L, 3L, 2L);
        requireSuspectOnce();
        assertThat(disk.contents(DATA.resolve("journal.damaged-1"))).isEqualTo(damaged);
    }

    @Test
    void recordsBehindDamageContinueWhatTheSegmentHas() throws IOException {
        acknowledge(logs.get(0), "damaged, but forced");
        logs.get(0).flush();
        acknowledge(logs.get(0), "later");
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.flipBit(JOURNAL, 100, 1);
        start();

        assertThat(values(0)).containsExactly("value", "damaged, but forced", "later");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, PAGES + 1, PAGES + 6})
    void aJournalWithoutItsStartIsReplayed(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            appendToAll();
        }
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.flipBit(DATA.resolve("journal-start"), 30, 1);
        start();

        requireAll(Outcome.SUSPECT, 1 + rounds);
    }

    @Test
    void aLossOfTheJournalIsRememberedUntilItIsReported() throws IOException {
        appendToAll();
        disk.deleteQuietly(JOURNAL);
        cutPowerAndStart();
        cutPowerAndStart();

        requireSuspectOnce();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1024, 40_960})
    void aSectorThatAnFsyncDidNotWriteEndsTheLog(int sector) throws IOException {
        Path segment = JournaledNode.directory(0).resolve("00000000000000000000.log");
        int from = Math.max(sector, (int) disk.size(segment));
        for (int i = 0; i < 5; i++) {
            var _ = append(logs.get(0), "x".repeat(30_000));
        }
        disk.powerCut(PowerCut.KEEP_ALL);
        try (var file = disk.open(segment, OpenMode.READ_WRITE)) {
            file.write(from, ByteBuffer.allocate(sector + 512 - from));
        }
        byte[] torn = disk.contents(segment);
        start();
        cutPowerAndStart(); // before the report

        assertThat(logs.get(0).recoveryReport().outcome()).isEqualTo(Outcome.SUSPECT);
        assertThat(logs.get(0).logEndOffset()).isEqualTo(1 + sector / 30_000);
        assertThat(disk.contents(segment.resolveSibling("torn-tail")))
                .isEqualTo(Arrays.copyOfRange(torn, (int) disk.size(segment), torn.length));
        acknowledge(logs.get(0), "next");
    }

    @ParameterizedTest
    @ValueSource(ints = {9, 300, 700, PAGE - 100, PAGE + 9, PAGE + 1_000})
    void aSectorThatWasTornInAnUnfinishedRoundIsNoDamage(int keptBytes) throws IOException {
        tearARound(5_000, keptBytes);

        assertThat(logs).noneMatch(log -> log.recoveryReport().outcome() == Outcome.SUSPECT);
        assertThat(values(0)).startsWith("value");
        assertThat(disk.hasFile(DATA.resolve("journal.damaged-1"))).isFalse();
    }

    @Test
    void aTornLastSectorWithRecordsCannotBeToldFromDamage() throws IOException {
        tearARound(3_600, PAGE - 400);

        requireSuspectOnce();
    }

    /** Starts again with only the first bytes of a round that has one record. */
    private void tearARound(int valueBytes, int keptBytes) throws IOException {
        appendToAll();
        appendToAll(); // the file grows to its full size
        byte[] before = disk.contents(JOURNAL);
        acknowledge(logs.get(0), "x".repeat(valueBytes));

        int from = Arrays.mismatch(before, disk.contents(JOURNAL)) / PAGE * PAGE + keptBytes;
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        try (var file = disk.open(JOURNAL, OpenMode.READ_WRITE)) {
            file.write(from, ByteBuffer.wrap(before, from, before.length - from));
        }
        start();
    }

    @Test
    void aRoundThatTheDiskLostMakesTheLogsSuspect() throws IOException {
        byte[] before = disk.contents(JOURNAL);
        appendToAll();
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        try (var file = disk.open(JOURNAL, OpenMode.READ_WRITE)) {
            file.write(0, ByteBuffer.wrap(before));
        }

        start();

        requireSuspectOnce();
    }

    @Test
    void aLogWithADamagedCheckpointIsSuspect() throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.KEEP_ALL);
        disk.flipBit(JournaledNode.directory(0).resolve("checkpoint"), 30, 1);

        start();

        assertThat(logs.get(0).recoveryReport().outcome()).isEqualTo(Outcome.SUSPECT);
        requireClean(1);
    }

    @Test
    void aLogWithADamagedCheckpointIsSuspectAlsoIfTheReplayFails() throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        disk.flipBit(JournaledNode.directory(0).resolve("checkpoint"), 30, 1);
        disk.failNext(Operation.matching(Kind.FORCE, "*.log"), new IOException("bad sector"));

        node = new JournaledNode(disk, PAGES * PAGE);

        assertThat(node.journal.notReplayed()).isPresent();
        assertThat(open(0).recoveryReport().outcome()).isEqualTo(Outcome.SUSPECT);
    }

    @Test
    void aCleanStopEmptiesTheJournalAndTheLogsDoWithoutIt() throws IOException {
        appendToAll();
        appendToAll();
        for (PartitionLog log : logs) {
            log.close();
        }
        node.journal.close();

        assertThat(disk.size(JOURNAL)).isEqualTo(PAGE);
        assertThat(disk.openHandles()).isZero();
        assertThat(openWithoutJournal().logEndOffset()).isEqualTo(3);
        disk.deleteQuietly(JOURNAL);
        cutPowerAndStart();
        requireAll(Outcome.CLEAN, 3);
    }

    @Test
    void toolsSayThatALogNeedsItsReplay() throws IOException {
        appendToAll();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);

        assertThatThrownBy(this::openWithoutJournal).hasMessageContaining("Start that node");
        assertThat(
                        LogVerifier.run(
                                        new LogFiles(
                                                disk,
                                                JournaledNode.directory(0),
                                                JournaledNode.partition(0)))
                                .findings())
                .anyMatch(finding -> finding.what().contains("journal"));
        start();
        requireAll(Outcome.CLEAN, 2);
    }

    private PartitionLog openWithoutJournal() throws IOException {
        return PartitionLog.open(
                new LogEnvironment(
                        disk,
                        node.clock,
                        Runnable::run,
                        new DiskReserve(disk, DATA, node.clock, 0),
                        LogListener.NONE),
                JournaledNode.directory(0),
                JournaledNode.partition(0),
                LogConfig.DEFAULT,
                OptionalLong.empty());
    }

    @Test
    void aSlowJournalIsReportedByTheLogsThatWaitForIt() throws IOException {
        disk.onBeforeForce(path -> {
            node.clock.advance(Duration.ofSeconds(6));
            logs.forEach(log -> log.reportSlowIo(Duration.ofSeconds(5)));
        });

        acknowledge(logs.get(0), "slow");

        assertThat(slow).containsExactly(Duration.ofSeconds(6));
    }

    @Test
    void theReplayRestoresOpenAndAbortedTransactionsAlsoAfterATrim() throws IOException {
        long aborted = WriterIds.of(1, 0, 1);
        long later = WriterIds.of(1, 0, 2);
        long open = WriterIds.of(1, 0, 3);
        List<PartitionLog> written = logs.subList(0, 2);
        for (PartitionLog log : written) {
            var unused = log.appendAsLeader(SampleBatches.batch(aborted, 0, 0, "aborted"), 1);
            acknowledge(log, "between");
            unused = log.appendAsLeader(SampleBatches.batch(aborted, 0, 1, "aborted"), 1);
            unused = log.appendMarker(new TransactionId(aborted, 0), ConfirmedShare.NONE, 1);
            acknowledge(log, "after the abort");
            log.advanceHighWatermark(log.logEndOffset());
        }
        written.get(1).advanceLogStart(2);
        forced.clear();
        for (PartitionLog log : written) {
            var unused = log.appendAsLeader(SampleBatches.batch(later, 0, 0, "aborted"), 1);
            unused = log.appendMarker(new TransactionId(later, 0), ConfirmedShare.NONE, 1);
            unused = log.appendAsLeader(SampleBatches.batch(open, 0, 0, "open"), 1);
            acknowledge(log, "held back");
        }
        assertThat(forced).containsOnly("journal");

        cutPowerAndStart();

        assertThat(readable(logs.get(0))).containsExactly(0L, 2L, 4L, 5L, 7L);
        assertThat(readable(logs.get(1))).containsExactly(2L, 4L, 5L, 7L);
        for (PartitionLog log : logs.subList(0, 2)) {
            assertThat(log.logEndOffset()).isEqualTo(10);
            assertThat(log.visibility(10).endOffset()).isEqualTo(8);
            assertThat(log.openTransactions())
                    .extracting(OpenTransactionPart::writerId)
                    .containsExactly(open);
        }
    }

    /** Returns the offsets of the entries that a reader gets, markers too. */
    private static List<Long> readable(PartitionLog log) throws IOException {
        Visibility visible = log.visibility(log.logEndOffset());
        List<Long> offsets = new ArrayList<>();
        for (long offset = log.logStartOffset(); offset < visible.endOffset(); offset++) {
            try (LogSlice slice = (LogSlice) log.read(offset, offset + 1, 0)) {
                if (!visible.aborted().contains(slice.copy(), 0)) {
                    offsets.add(offset);
                }
            }
        }
        return offsets;
    }
}
