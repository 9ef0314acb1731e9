// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.model.Acks;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaSupervisorTest {
    private static final int BROKER = 3;
    private static final TopicId TOPIC = new TopicId(7, 8);
    private static final TopicPartition PARTITION = new TopicPartition("orders", TOPIC, 0);
    private static final Duration LONG = Duration.ofMinutes(1);

    @TempDir Path folder;
    private final ExecutorService blocking = Executors.newFixedThreadPool(2);
    private final List<ReplicaFaults.Report> reports = new ArrayList<>();
    private DataDirectory directory;
    private ReplicaSupervisor replicas;

    @BeforeEach
    void start() throws IOException {
        NioFileSystem files = new NioFileSystem();
        directory = DataDirectory.open(files, folder.resolve("data"), BROKER);
        replicas =
                new ReplicaSupervisor(
                        TestReplicas.environment(
                                BROKER, directory.directoryId(), new RecordedFaults(), blocking),
                        TestReplicas.logs(
                                files,
                                Clock.SYSTEM,
                                blocking,
                                new DiskReserve(files, directory.path(), Clock.SYSTEM, 0),
                                directory),
                        TopicDefaults.BUILT_IN);
    }

    private final class RecordedFaults implements ReplicaFaults {
        @Override
        public void reported(Report report) {
            reports.add(report);
        }

        @Override
        public void directoryFull(TopicPartition partition, String message) {}

        @Override
        public void directorySlow(TopicPartition partition, Duration duration) {
            throw new AssertionError(duration.toString());
        }

        @Override
        public void directoryFailed(TopicPartition partition, IOException cause) {
            throw new AssertionError(cause);
        }
    }

    @AfterEach
    void stop() throws IOException {
        replicas.close();
        directory.close();
        blocking.shutdownNow();
    }

    private void restart(boolean clean) throws IOException {
        Optional<Map<String, Long>> ends = replicas.close();
        if (clean) {
            directory.storeBrokerEpoch(5);
            directory.writeCleanMark(new CleanShutdownMarker(5, ends.orElseThrow()));
        }
        directory.close();
        start();
    }

    /** P3: otherwise a start and a stop would hide a power failure from the controllers. */
    @Test
    void aStopBeforeTheLogsAreOpenIsNotCleanAfterAnUncleanOne() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        restart(false);

        assertThat(replicas.close()).isEmpty();
    }

    @Test
    void aStopWithALogThatCouldNotBeOpenedIsNotCleanAfterAnUncleanOne() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        restart(false);
        Path checkpoint =
                directory.logsDirectory().resolve(PARTITION.directoryName()).resolve("checkpoint");
        Files.delete(checkpoint);
        Files.createDirectories(checkpoint.resolve("obstacle"));
        replicas.applyImage(image(20, partition(1, 1), Map.of()));

        assertThat(replicas.counts().openingFailure()).isPresent();
        assertThat(replicas.close()).isEmpty();
    }

    @Test
    void aStopBeforeTheLogsAreOpenKeepsTheEndsOfTheCleanStopBefore() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        assertThat(append("a", "b")).isEmpty();
        restart(true);

        assertThat(replicas.close()).contains(Map.of(PARTITION.directoryName(), 2L));
    }

    @Test
    void leadsWhatTheMetadataGivesItAndKeepsItOverARestart() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        assertThat(append("a", "b")).isEmpty();
        assertThat(read()).containsExactly("a", "b");
        restart(true);
        replicas.applyImage(image(20, partition(1, 1), Map.of()));
        assertThat(append("c")).isEmpty();
        assertThat(read()).containsExactly("a", "b", "c");
        assertThat(reports).isEmpty();
    }

    @Test
    void endsALeadershipWithItsEpochAndFailsThoseWhoWait() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        PartitionLeader first = leader();
        append("a");
        List<LogFailure> heard = new CopyOnWriteArrayList<>();
        first.subscribe(() -> first.ended().ifPresent(heard::add));
        replicas.applyChanges(
                image(11, partition(1, 1), Map.of()),
                List.of(new MetadataChange.PartitionChanged(partition(1, 1))));
        assertThat(first.ended().orElseThrow().error()).isEqualTo(LogError.NOT_LEADER);
        // There may be two calls, because another thread reports that "a" is committed, perhaps
        // late.
        assertThat(heard).isNotEmpty().allMatch(failure -> failure.error() == LogError.NOT_LEADER);
        assertThat(
                        first.submit(
                                        List.of(batch("late")),
                                        OptionalLong.empty(),
                                        Acks.ALL,
                                        LONG,
                                        () -> true)
                                .join())
                .isInstanceOf(AppendTicket.Refused.class);
        assertThat(leader().leaderEpoch()).isEqualTo(1);
        assertThat(append("b")).isEmpty();
        assertThat(read()).containsExactly("a", "b");
    }

    /** An operator who lists transactions right after an acknowledgement must find this one. */
    @Test
    void listsALeaderAsSoonAsItHasAnOpenTransaction() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        replicas.tickBusyLeaders();
        assertThat(replicas.leadersInTransactions()).isEmpty();

        assertThat(append(builder("a").producer(WriterIds.of(0, 0, 1), 0, 0).build())).isEmpty();

        assertThat(replicas.leadersInTransactions()).containsExactly(leader());
        replicas.tickBusyLeaders();
        assertThat(replicas.leadersInTransactions()).containsExactly(leader());
    }

    @Test
    void sendsEverybodyElsewhereWhenTheBrokerStops() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        PartitionLeader leader = leader();
        replicas.beginHandOver();
        PartitionEntry leaderless = leaderless(1, 1);
        replicas.applyChanges(
                image(11, leaderless, Map.of()),
                List.of(new MetadataChange.PartitionChanged(leaderless)));
        assertThat(leader.ended().orElseThrow().error()).isEqualTo(LogError.SHUTTING_DOWN);
    }

    /** An executor never runs a repeated task again after its first exception or Error. */
    @Test
    void upkeepGoesOnAfterAnError() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        CountDownLatch rounds = new CountDownLatch(3);
        ClockThatFails clock = new ClockThatFails(rounds);
        ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
        Duration never = Duration.ofDays(1);
        ReplicaMaintenance upkeep =
                new ReplicaMaintenance(
                        replicas,
                        new RetentionClock(clock),
                        new ReplicaMaintenance.Intervals(Duration.ofMillis(1), never),
                        worker,
                        worker,
                        worker);
        try (upkeep) {
            clock.fails = true;
            requireInTime(rounds.await(60, TimeUnit.SECONDS), "upkeep continues");
        } finally {
            worker.shutdownNow();
        }
    }

    /**
     * I6: the replica keeps the records below this offset if a leader lacks them. The offset must
     * be written even while a compaction runs for hours.
     */
    @Test
    void aReplicaKnowsItsHighWatermarkAfterACrash() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a", "b");
        ScheduledExecutorService notes = Executors.newSingleThreadScheduledExecutor();
        ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
        CountDownLatch compacted = new CountDownLatch(1);
        worker.execute(() -> Uninterruptibles.awaitUninterruptibly(compacted));
        Duration never = Duration.ofDays(1);
        ReplicaMaintenance upkeep =
                new ReplicaMaintenance(
                        replicas,
                        new RetentionClock(Clock.SYSTEM),
                        new ReplicaMaintenance.Intervals(never, never),
                        worker,
                        notes,
                        worker);
        try (upkeep) {
            long end = System.nanoTime() + LONG.toNanos();
            while (highWatermarkOnDisk() < 2) {
                assertThat(System.nanoTime())
                        .as("time to write the high watermark")
                        .isLessThan(end);
                TimeUnit.MILLISECONDS.sleep(10);
            }
        } finally {
            compacted.countDown();
            notes.shutdownNow();
            worker.shutdownNow();
        }
    }

    private long highWatermarkOnDisk() throws IOException {
        return FsyncedEnd.read(new NioFileSystem(), logDirectory()).highWatermark();
    }

    private static final class ClockThatFails implements Clock {
        private final CountDownLatch asked;
        private volatile boolean fails;

        ClockThatFails(CountDownLatch asked) {
            this.asked = asked;
        }

        @Override
        public long wallMs() {
            if (fails) {
                asked.countDown();
                throw new OutOfMemoryError("of the test");
            }
            return 0;
        }

        @Override
        public long nanoTime() {
            return 0;
        }
    }

    @Test
    void deletesTheLogOfADeletedTopic() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a");
        PartitionLeader leader = leader();
        replicas.applyChanges(
                MetadataImage.EMPTY.at(new MetadataVersion(1, 12)),
                List.of(new MetadataChange.TopicDeleted(TOPIC)));
        assertThat(leader.ended().orElseThrow().error()).isEqualTo(LogError.UNKNOWN_TOPIC);
        assertThat(replicas.counts().all()).isZero();
        blocking.shutdown();
        requireInTime(blocking.awaitTermination(30, TimeUnit.SECONDS), "the threads end");
        assertThat(directory.logsDirectory()).isEmptyDirectory();
    }

    @Test
    void setsAsideWhatAnImageDoesNotNameAndFindsItAgain() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a");
        PartitionLeader leader = leader();
        replicas.applyImage(MetadataImage.EMPTY.at(new MetadataVersion(1, 12)));
        assertThat(leader.ended()).isPresent();
        assertThat(logDirectory()).doesNotExist();
        assertThat(directory.strays()).hasSize(1);
        replicas.applyImage(image(13, partition(2, 2), Map.of())); // P4
        assertThat(read()).containsExactly("a");
    }

    @Test
    void setsAsideWhatItFindsOnTheDiskAndTheMetadataDoesNotName() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a");
        restart(true);
        replicas.applyImage(MetadataImage.EMPTY.at(new MetadataVersion(1, 12)));
        assertThat(logDirectory()).doesNotExist();
        assertThat(directory.strays()).hasSize(1);
    }

    @Test
    void reportsAReplicaWhoseDirectoryIsGoneInsteadOfMakingAnEmptyOne() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a");
        restart(false);
        try (var entries = Files.walk(logDirectory())) {
            for (Path path : entries.sorted((a, b) -> b.compareTo(a)).toList()) {
                Files.delete(path);
            }
        }
        replicas.applyImage(image(20, partition(1, 1), Map.of()));
        assertThat(reports).hasSize(1);
        assertThat(reports.get(0).fault()).isEqualTo(ReplicaFault.LOST);
        assertThat(replicas.leader(TOPIC, 0)).isEmpty();
        assertThat(logDirectory()).doesNotExist();
    }

    @Test
    void takesOverChangedSettings() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        assertThat(leader().config().flush()).isEqualTo(FlushPolicy.COMMIT);
        MetadataImage changed =
                image(11, partition(0, 0), Map.of("flush", "os", "max.message.bytes", "500"));
        replicas.applyChanges(
                changed,
                List.of(
                        new MetadataChange.TopicChanged(
                                changed.topic(TOPIC).orElseThrow().topic())));
        assertThat(leader().config().flush()).isEqualTo(FlushPolicy.OS);
        assertThat(append("x".repeat(600)).orElseThrow().error())
                .isEqualTo(LogError.BATCH_TOO_LARGE);
        assertThat(append("x")).isEmpty();
    }

    @Test
    void refusesBeforeItWritesWhenTooFewReplicasAreInSync() throws Exception {
        replicas.applyImage(image(10, entry(0, 0, 2), Map.of()));
        LogFailure failure = append("a").orElseThrow();
        assertThat(failure.error()).isEqualTo(LogError.NOT_ENOUGH_REPLICAS);
        assertThat(failure.metadata()).containsEntry("in_sync", "1").containsEntry("required", "2");
        assertThat(leader().logEndOffset()).isZero();
        AppendTicket leaderOnly =
                leader().submit(
                                List.of(batch("b")),
                                OptionalLong.empty(),
                                Acks.LEADER,
                                LONG,
                                () -> true)
                        .join();
        assertThat(acknowledgement(leaderOnly)).isEmpty();
        assertThat(leader().highWatermark().orElseThrow()).isZero();
        // A retry of a record that is not committed is not answered before it is committed (I4).
        AppendTicket waiting =
                leader().submit(
                                List.of(batch("c")),
                                OptionalLong.empty(),
                                Acks.LEADER,
                                Duration.ofMillis(1),
                                () -> true)
                        .join();
        assertThat(waiting).isInstanceOf(AppendTicket.Accepted.class);
    }

    @Test
    void answersADuplicateOnlyWhenTheOriginalIsCommitted() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        ProducedBatch batch = builder("a").producer(9, 0, 0).build();
        AppendTicket.Accepted first =
                (AppendTicket.Accepted)
                        leader().submit(
                                        List.of(batch),
                                        OptionalLong.empty(),
                                        Acks.ALL,
                                        LONG,
                                        () -> true)
                                .join();
        AppendTicket.Accepted second =
                (AppendTicket.Accepted)
                        leader().submit(
                                        List.of(batch),
                                        OptionalLong.of(77),
                                        Acks.ALL,
                                        LONG,
                                        () -> true)
                                .join();
        assertThat(second.results().get(0)).isInstanceOf(AppendResult.Duplicate.class);
        assertThat(second.acknowledged().get()).isEmpty();
        assertThat(first.acknowledged().get()).isEmpty();
        assertThat(read()).containsExactly("a");
    }

    @Test
    void deletesRecordsBelowTheHighWatermarkAndNoFurther() throws Exception {
        replicas.applyImage(image(10, partition(0, 0), Map.of()));
        append("a", "b");
        append("c");
        assertThat(leader().deleteRecords(OptionalLong.of(4)).get())
                .isInstanceOf(PartitionLeader.DeleteOutcome.Refused.class);
        assertThat(leader().deleteRecords(OptionalLong.of(2)).get())
                .isEqualTo(new PartitionLeader.DeleteOutcome.Deleted(2));
        assertThat(leader().logStartOffset()).isEqualTo(2);
        assertThat(leader().deleteRecords(OptionalLong.empty()).get())
                .isEqualTo(new PartitionLeader.DeleteOutcome.Deleted(3));
    }

    private Path logDirectory() {
        return directory.logsDirectory().resolve(PARTITION.directoryName());
    }

    private PartitionLeader leader() {
        return replicas.leader(TOPIC, 0).orElseThrow();
    }

    private Optional<LogFailure> append(String... values) throws Exception {
        return append(batch(values));
    }

    private Optional<LogFailure> append(ProducedBatch batch) throws Exception {
        return acknowledgement(
                leader().submit(List.of(batch), OptionalLong.empty(), Acks.ALL, LONG, () -> true)
                        .join());
    }

    private static Optional<LogFailure> acknowledgement(AppendTicket ticket) throws Exception {
        if (ticket instanceof AppendTicket.Refused refused) {
            return Optional.of(refused.failure());
        }
        CompletableFuture<Optional<LogFailure>> acknowledged =
                ((AppendTicket.Accepted) ticket).acknowledged();
        return acknowledged.get();
    }

    private static ProducedBatch batch(String... values) {
        return builder(values).build();
    }

    private static RecordBatchBuilder builder(String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
        for (String value : values) {
            builder.append(1000, null, value.getBytes(UTF_8), List.of());
        }
        return builder;
    }

    private List<String> read() throws IOException {
        List<String> values = new ArrayList<>();
        long next = leader().logStartOffset();
        while (next < leader().highWatermark().orElseThrow()) {
            try (LogSlice slice = (LogSlice) leader().read(next, 1)) {
                values.addAll(Entries.values(slice.copy()));
                next = slice.nextOffset();
            }
        }
        return values;
    }

    private static MetadataImage image(
            long index, PartitionEntry partition, Map<String, String> configs) {
        return MetadataImage.EMPTY
                .apply(
                        new MetadataChange.TopicChanged(
                                new TopicEntry(
                                        TOPIC,
                                        "orders",
                                        new TreeMap<>(configs),
                                        PartitionerType.MURMUR2,
                                        1)))
                .apply(new MetadataChange.PartitionChanged(partition))
                .at(new MetadataVersion(1, index));
    }

    private PartitionEntry partition(int leaderEpoch, long partitionEpoch) {
        return entry(leaderEpoch, partitionEpoch, 1);
    }

    private PartitionEntry leaderless(int leaderEpoch, long partitionEpoch) {
        return entry(leaderEpoch, partitionEpoch, 1, OptionalInt.empty(), List.of());
    }

    private PartitionEntry entry(int leaderEpoch, long partitionEpoch, int minIsr) {
        return entry(leaderEpoch, partitionEpoch, minIsr, OptionalInt.of(BROKER), List.of(BROKER));
    }

    private PartitionEntry entry(
            int leaderEpoch,
            long partitionEpoch,
            int minIsr,
            OptionalInt leader,
            List<Integer> isr) {
        return new PartitionEntry(
                TOPIC,
                0,
                List.of(
                        new ReplicaEntry(
                                BROKER, directory.directoryId(), true, ReplicaFault.NONE, 9)),
                leader,
                leaderEpoch,
                partitionEpoch,
                isr,
                List.of(),
                List.of(),
                minIsr,
                false,
                List.of(),
                List.of());
    }
}
