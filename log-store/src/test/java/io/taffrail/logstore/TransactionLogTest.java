// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogTransactions;
import io.taffrail.logstore.inspect.LogTransactions.Outcome;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.Clock;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions in one log: T7 and T10 to T13. */
class TransactionLogTest {
    private static final long WRITER = WriterIds.of(1, 0, 1);
    private static final long OTHER = WriterIds.of(1, 0, 2);
    private static final LogConfig CONFIG = LogConfig.DEFAULT.withSegmentBytes(1024);
    private static final String FILLER = "filler=" + "x".repeat(900);

    @TempDir private Path folder;
    private PartitionLog log;

    @BeforeEach
    void open() throws IOException {
        log = TestLogs.open(folder.resolve("log"), CONFIG);
    }

    @AfterEach
    void close() throws IOException {
        log.close();
    }

    private ConfirmedShare write(long writer, int number, int sequence, String... values)
            throws IOException {
        AppendResult.Appended appended =
                (AppendResult.Appended)
                        log.appendAsLeader(TestLogs.batch(writer, number, sequence, values), 0);
        return new ConfirmedShare(sequence + values.length, appended.endOffset() - 1, 0);
    }

    private void mark(long writer, int number, ConfirmedShare share) throws IOException {
        assertThat(log.appendMarker(new TransactionId(writer, number), share, 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private void fillSegments() throws IOException {
        TestLogs.append(log, 0, FILLER);
        TestLogs.append(log, 0, FILLER);
    }

    private void compact(long tombstoneEndOffset) throws IOException {
        log.reconfigure(CONFIG.withCompaction(Duration.ZERO));
        log.advanceHighWatermark(log.logEndOffset());
        new LogCompactor(log, 1 << 16).run(System.currentTimeMillis() + 1_000, tombstoneEndOffset);
    }

    private static List<ByteBuffer> entries(PartitionLog log, long endOffset) throws IOException {
        List<ByteBuffer> entries = new ArrayList<>();
        for (long next = log.logStartOffset(); next < endOffset; ) {
            try (LogSlice slice = (LogSlice) log.read(next, endOffset, 0)) {
                entries.add(slice.copy());
                next = slice.nextOffset();
            }
        }
        return entries;
    }

    /** Returns what a reader gets once all entries are committed, without the fillers. */
    private static List<String> visible(PartitionLog log) throws IOException {
        Visibility visible = log.visibility(log.logEndOffset());
        Set<Long> offsets = new HashSet<>();
        for (ByteBuffer entry : entries(log, visible.endOffset())) {
            if (!visible.aborted().contains(entry, 0)) {
                LongStream.range(
                                RecordBatchLayout.baseOffset(entry, 0),
                                RecordBatchLayout.endOffset(entry, 0))
                        .forEach(offsets::add);
            }
        }
        return TestLogs.read(log, log.logStartOffset()).stream()
                .map(record -> record.split(":", 2))
                .filter(record ->
                        offsets.contains(Long.valueOf(record[0])) && !record[1].equals(FILLER))
                .map(record -> record[1])
                .toList();
    }

    private long markers() throws IOException {
        return entries(log, log.logEndOffset()).stream()
                .filter(entry -> TransactionMarkers.isMarker(entry, 0))
                .count();
    }

    @Test
    void readersWaitUntilTheMarkerIsCommitted() throws IOException {
        TestLogs.append(log, 0, "before");
        ConfirmedShare share = write(WRITER, 0, 0, "a", "b");
        TestLogs.append(log, 0, "after");
        assertThat(visible(log)).containsExactly("before");

        mark(WRITER, 0, share);
        log.advanceHighWatermark(4);

        assertThat(log.visibility(4).endOffset()).isEqualTo(1);
        assertThat(visible(log)).containsExactly("before", "a", "b", "after");
    }

    @Test
    void aMarkerCommitsOnlyItsOwnCount() throws IOException {
        ConfirmedShare share = write(WRITER, 0, 0, "counted");
        write(WRITER, 0, 1, "not counted");
        ConfirmedShare next = write(WRITER, 1, 0, "next");
        write(OTHER, 0, 0, "aborted");

        mark(WRITER, 0, share);
        assertThat(visible(log)).containsExactly("counted");
        mark(OTHER, 0, ConfirmedShare.NONE);
        mark(WRITER, 1, next);
        mark(
                WRITER,
                0,
                ConfirmedShare.NONE); // repeated after the coordinator has dropped the share

        assertThat(visible(log)).containsExactly("counted", "next");
        assertThat(log.offsetOfTime(0, log.visibility(log.logEndOffset()))).isPresent();
    }

    @Test
    void aLateBatchOpensTheTransactionAgainAndIsAborted() throws IOException {
        ConfirmedShare share = write(WRITER, 0, 0, "committed");
        mark(WRITER, 0, share);
        write(WRITER, 0, 1, "late");
        assertThat(log.openTransactions()).hasSize(1);

        mark(WRITER, 0, share);

        assertThat(visible(log)).containsExactly("committed");
        assertThat(log.openTransactions()).isEmpty();
    }

    @Test
    void aLeaderWithOtherBatchesAbortsThem() throws IOException {
        write(WRITER, 0, 0, "of another attempt");

        mark(WRITER, 0, new ConfirmedShare(1, 0, 7));

        assertThat(visible(log)).isEmpty();
        assertThat(log.offsetOfTime(0, log.visibility(log.logEndOffset()))).isEmpty();
        assertThat(log.offsetOfHighestTime(log.visibility(log.logEndOffset()))).isEmpty();
    }

    @Test
    void producersCannotWriteMarkers() throws IOException {
        AppendResult result = log.appendAsLeader(TransactionMarkers.of(WRITER, 0, 1), 0);

        assertThat(((AppendResult.Rejected) result).failure().error())
                .isEqualTo(LogError.UNSUPPORTED_FORMAT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "crash", "lost snapshots"})
    void theStateSurvives(String how) throws IOException {
        write(WRITER, 0, 0, "aborted");
        mark(WRITER, 0, ConfirmedShare.NONE);
        ConfirmedShare share = write(OTHER, 0, 0, "open");
        fillSegments();
        List<OpenTransactionPart> open = log.openTransactions();
        if (how.equals("stop")) {
            log.close();
        } else {
            log.abandon();
        }
        if (how.equals("lost snapshots")) {
            for (ProducerSnapshot snapshot :
                    ProducerSnapshot.list(new NioFileSystem(), log.directory())) {
                Files.delete(snapshot.path());
            }
        }

        open();

        assertThat(log.openTransactions()).isEqualTo(open).hasSize(1);
        mark(OTHER, 0, share);
        assertThat(visible(log)).containsExactly("open");
    }

    @Test
    void aSnapshotWithoutTransactionsKeepsVersion1() throws IOException {
        fillSegments();

        for (ProducerSnapshot snapshot :
                ProducerSnapshot.list(new NioFileSystem(), log.directory())) {
            assertThat(Files.readAllBytes(snapshot.path()))
                    .startsWith('T', 'F', 'P', 'S', 1, 0, 0, 0);
        }
        assertThat(log.segmentCount()).isEqualTo(2);
    }

    @Test
    void truncationUndoesAMarkerOfAFormerLeader() throws IOException {
        ConfirmedShare share = write(WRITER, 0, 0, "committed");
        mark(WRITER, 0, ConfirmedShare.NONE);
        fillSegments();
        log.close();
        open();
        assertThat(log.visibility(1).endOffset()).isZero();

        log.truncateTo(1, TruncationReason.DIVERGENCE);
        mark(WRITER, 0, share);

        assertThat(visible(log)).containsExactly("committed");
    }

    @Test
    void aNewReplicaShowsTheSameRecords() throws IOException {
        write(WRITER, 0, 0, "deleted");
        fillSegments();
        write(WRITER, 0, 1, "aborted");
        mark(OTHER, 0, write(OTHER, 0, 0, "committed"));
        mark(WRITER, 0, ConfirmedShare.NONE);
        log.advanceHighWatermark(log.logEndOffset());
        log.advanceLogStart(3);

        try (PartitionLog follower = TestLogs.open(folder.resolve("follower"), CONFIG)) {
            follower.restartAt(log.restartPoint());
            for (ByteBuffer entry : entries(log, log.logEndOffset())) {
                follower.appendAsFollower(entry, follower.logEndOffset(), OptionalInt.empty());
            }
            assertThat(visible(follower)).isEqualTo(visible(log)).containsExactly("committed");
        }
    }

    @Test
    void retentionStaysBelowAnOpenTransaction() throws IOException {
        log.reconfigure(CONFIG.withRetention(Optional.empty(), OptionalLong.of(1)));
        write(WRITER, 0, 0, "open");
        fillSegments();
        fillSegments();
        log.advanceHighWatermark(log.logEndOffset());

        log.retain(0);
        assertThat(log.logStartOffset()).isZero();

        mark(WRITER, 0, ConfirmedShare.NONE);
        fillSegments();
        log.advanceHighWatermark(log.logEndOffset());
        log.retain(0);
        assertThat(log.logStartOffset()).isGreaterThan(5);
        assertThat(log.visibility(log.logEndOffset()).aborted().size()).isZero();
    }

    @Test
    void openAndAbortedRecordsSupersedeNothing() throws IOException {
        TestLogs.append(log, 0, "k=kept");
        write(WRITER, 0, 0, "k=aborted");
        fillSegments();
        compact(Long.MAX_VALUE);
        assertThat(visible(log)).containsExactly("k=kept");

        mark(WRITER, 0, ConfirmedShare.NONE);
        fillSegments();
        compact(Long.MAX_VALUE);

        assertThat(visible(log)).containsExactly("k=kept");
        assertThat(TestLogs.read(log, 0)).noneMatch(record -> record.contains("aborted"));
        assertThat(log.visibility(log.logEndOffset()).aborted().size()).isZero();
    }

    @Test
    void aMarkerStaysWhileItsBatchesOrAnyReplicaNeedIt() throws IOException {
        mark(WRITER, 0, write(WRITER, 0, 0, "k=old"));
        mark(WRITER, 1, write(WRITER, 1, 0, "k=new"));
        fillSegments();
        fillSegments();

        compact(0);
        assertThat(markers()).isEqualTo(2);
        compact(Long.MAX_VALUE);

        assertThat(markers()).isEqualTo(1);
        assertThat(log.tombstoneHorizon()).isEqualTo(2);
        assertThat(visible(log)).containsExactly("k=new");
    }

    /** The pass began before the replica did, so its limit for tombstones does not count it. */
    @Test
    void aReplicaThatCopiesABatchDuringAPassAlsoGetsItsMarker() throws IOException {
        mark(WRITER, 0, write(WRITER, 0, 0, "k=old"));
        TestLogs.append(log, 0, "last=of its segment");
        fillSegments();
        compact(0);
        mark(WRITER, 1, write(WRITER, 1, 0, "k=new"));
        fillSegments();

        try (PartitionLog follower = TestLogs.open(folder.resolve("follower"), log.config())) {
            follower.appendAsFollower(entries(log, 1).get(0), 0, OptionalInt.empty());
            assertThat(follower.openTransactions()).hasSize(1);
            compact(log.compactedEndOffset());
            for (ByteBuffer entry : entries(log, log.logEndOffset())) {
                follower.appendAsFollower(entry, follower.logEndOffset(), OptionalInt.empty());
            }

            assertThat(follower.logEndOffset()).isEqualTo(log.logEndOffset());
            assertThat(follower.openTransactions()).isEmpty();
            assertThat(visible(follower)).containsExactly("k=old", "last=of its segment", "k=new");
        }
    }

    /** The replica may have copied the batch from a former leader, which still had it. */
    @Test
    void aMarkerStaysIfAReplicaNeedsItByTheEndOfThePass() throws IOException {
        mark(WRITER, 0, write(WRITER, 0, 0, "k=old"));
        mark(WRITER, 1, write(WRITER, 1, 0, "k=new"));
        fillSegments();
        compact(0);

        new LogCompactor(log, 1 << 16)
                .run(
                        System.currentTimeMillis() + 1_000,
                        () -> log.tombstoneHorizon() == 0 ? Long.MAX_VALUE : 1);
        assertThat(markers()).isEqualTo(2);

        compact(2);
        assertThat(markers()).isEqualTo(1);
    }

    @Test
    void aLogRefusesMoreOpenTransactionsThanItsLimit() throws IOException {
        log.reconfigure(LogConfig.DEFAULT);
        for (int number = 0; number < TransactionStates.MAX_OPEN; number++) {
            write(WRITER, number, 0, "open");
        }

        AppendResult result = log.appendAsLeader(TestLogs.batch(OTHER, 0, 0, "too many"), 0);

        assertThat(((AppendResult.Rejected) result).failure().error())
                .isEqualTo(LogError.OVERLOADED);
    }

    @Test
    void toolsReadTheOutcomesOfALongHistoryInParts() throws IOException {
        log.reconfigure(LogConfig.DEFAULT);
        ConfirmedShare first = write(OTHER, 0, 0, "committed after the first part");
        for (int number = 0; number < 16_400; number++) {
            write(WRITER, number, 0, "aborted");
            mark(WRITER, number, ConfirmedShare.NONE);
        }
        mark(OTHER, 0, first);
        write(OTHER, 1, 0, "open");
        LogFiles files = new LogFiles(new NioFileSystem(), log.directory(), log.partition());

        LogTransactions transactions = LogTransactions.from(files, 0);
        List<Outcome> outcomes = new ArrayList<>();
        try (LogWalk walk = new LogWalk(files, 0)) {
            for (Optional<LogStep> step = walk.next(); step.isPresent(); step = walk.next()) {
                if (step.get() instanceof LogStep.Entry entry
                        && !TransactionMarkers.isMarker(entry.buffer(), entry.at())) {
                    outcomes.add(transactions.outcomeOf(entry));
                }
            }
        }

        assertThat(outcomes).startsWith(Outcome.COMMITTED).endsWith(Outcome.OPEN);
        assertThat(outcomes).filteredOn(Outcome.ABORTED::equals).hasSize(16_400);
    }

    private PartitionLog openWithFullDisk(String name) throws IOException {
        NioFileSystem files = new NioFileSystem();
        DiskReserve all = new DiskReserve(files, folder, Clock.SYSTEM, Long.MAX_VALUE);
        return PartitionLog.open(
                new LogEnvironment(files, Clock.SYSTEM, Runnable::run, all, LogListener.NONE),
                folder.resolve(name),
                TestLogs.PARTITION,
                CONFIG,
                OptionalLong.empty());
    }

    @Test
    void leadersAndFollowersWriteMarkersIntoTheDiskReserve() throws IOException {
        ConfirmedShare share = write(WRITER, 0, 0, "committed");
        try (PartitionLog follower = TestLogs.open(folder.resolve("follower"), CONFIG)) {
            follower.appendAsFollower(entries(log, 1).get(0), 0, OptionalInt.empty());
        }
        log.close();
        log = openWithFullDisk("log");
        assertThat(refusal(TestLogs.batch(OTHER, 0, 0, "no room")).error())
                .isEqualTo(LogError.DISK_FULL);

        mark(WRITER, 0, share);

        assertThat(visible(log)).containsExactly("committed");
        try (PartitionLog follower = openWithFullDisk("follower")) {
            follower.appendAsFollower(entries(log, 2).get(1), 1, OptionalInt.empty());
            assertThat(visible(follower)).containsExactly("committed");
        }
    }

    private LogFailure refusal(ProducedBatch batch) throws IOException {
        return ((AppendResult.Rejected) log.appendAsLeader(batch, 0)).failure();
    }

    /** Gives only headers to the state, so that no gigabyte is written. */
    @Test
    void aShareMayHaveOneGibibyte() {
        ProducedBatch batch = TestLogs.batch(WRITER, 0, 0, "x".repeat(1 << 20));
        ByteBuffer header = ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES);
        batch.writeHeader(header);
        ProducerStates producers = new ProducerStates();
        for (long left = (1L << 30) / batch.entryBytes(); left > 0; left--) {
            assertThat(TransactionCheck.refusal(batch, false, producers, TestLogs.PARTITION))
                    .isEmpty();
            producers.transactions().stored(header, 0);
        }

        LogFailure refusal =
                TransactionCheck.refusal(batch, false, producers, TestLogs.PARTITION).orElseThrow();

        assertThat(refusal.error()).isEqualTo(LogError.TRANSACTION_TOO_LARGE);
        assertThat(refusal.message()).contains("at most 1073741824 bytes");
    }

    @Test
    void aLogThatRemembersTooManyAbortsRefusesNewTransactionsUntilATrim() throws IOException {
        log.close();
        NioFileSystem files = new NioFileSystem();
        log =
                PartitionLog.open(
                        new LogEnvironment(
                                files,
                                Clock.SYSTEM,
                                Runnable::run,
                                new DiskReserve(files, folder, Clock.SYSTEM, 0),
                                LogListener.NONE,
                                new ProducerLimit(10)),
                        folder.resolve("log"),
                        TestLogs.PARTITION,
                        CONFIG,
                        OptionalLong.empty());
        for (int number = 0; number < 8; number++) {
            write(WRITER, number, 0, "aborted");
            mark(WRITER, number, ConfirmedShare.NONE);
        }

        LogFailure refusal = refusal(TestLogs.batch(WRITER, 8, 0, "refused"));
        assertThat(refusal.error()).isEqualTo(LogError.OVERLOADED);
        assertThat(refusal.message()).contains("Trim the topic");

        log.advanceHighWatermark(log.logEndOffset());
        log.advanceLogStart(log.logEndOffset());
        mark(WRITER, 8, write(WRITER, 8, 0, "committed"));
        assertThat(visible(log)).containsExactly("committed");
    }
}
