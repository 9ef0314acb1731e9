// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.SimulatedMachine;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.model.Acks;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests in simulated time that maintenance follows changes and deadlines. */
class ReplicaMaintenanceTest {
    private static final int BROKER = 3;
    private static final TopicId TOPIC = new TopicId(7, 8);
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String HOUR_MS = "3600000";

    private final SimulatedClock clock = new SimulatedClock();
    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final SimulatedScheduler scheduler = new SimulatedScheduler(1);
    private DataDirectory directory;
    private ReplicaSupervisor replicas;
    private ReplicaMaintenance upkeep;
    private ReplicaCompaction compaction;
    private int epoch;

    @BeforeEach
    void start() throws IOException {
        SimulatedProcess process =
                new SimulatedProcess(
                        scheduler,
                        "broker",
                        failure -> {
                            throw new AssertionError(failure);
                        });
        directory =
                DataDirectory.open(disk, Path.of("/data"), BROKER, new SimulatedMachine(), clock);
        replicas =
                new ReplicaSupervisor(
                        TestReplicas.environment(
                                BROKER,
                                directory.directoryId(),
                                TestReplicas.NO_FAULTS,
                                Runnable::run),
                        TestReplicas.logs(
                                disk,
                                clock,
                                process.executor("flush"),
                                new DiskReserve(disk, directory.path(), clock, 0),
                                directory),
                        TopicDefaults.BUILT_IN);
        upkeep =
                new ReplicaMaintenance(
                        replicas,
                        new RetentionClock(clock),
                        new ReplicaMaintenance.Intervals(INTERVAL, INTERVAL),
                        process.executor("timer"),
                        process.executor("notes"),
                        process.executor("upkeep"));
        compaction =
                new ReplicaCompaction(
                        replicas,
                        new RetentionClock(clock),
                        INTERVAL,
                        process.executor("compaction"));
    }

    @AfterEach
    void stop() {
        upkeep.close();
        compaction.close();
    }

    private void lead(Map<String, String> configs) throws IOException {
        apply(configs, OptionalInt.of(BROKER));
    }

    private void apply(Map<String, String> configs, OptionalInt leader) throws IOException {
        ReplicaEntry replica =
                new ReplicaEntry(BROKER, directory.directoryId(), true, ReplicaFault.NONE, 9);
        PartitionEntry partition =
                new PartitionEntry(
                        TOPIC,
                        0,
                        List.of(replica),
                        leader,
                        epoch,
                        epoch,
                        leader.stream().boxed().toList(),
                        List.of(),
                        List.of(),
                        1,
                        false,
                        List.of(),
                        List.of());
        apply(configs, partition);
    }

    private void apply(Map<String, String> configs, PartitionEntry partition) throws IOException {
        TopicEntry topic =
                new TopicEntry(TOPIC, "orders", new TreeMap<>(configs), PartitionerType.MURMUR2, 1);
        replicas.applyImage(
                MetadataImage.EMPTY
                        .apply(new MetadataChange.TopicChanged(topic))
                        .apply(new MetadataChange.PartitionChanged(partition))
                        .at(new MetadataVersion(1, 10L + epoch)));
    }

    private PartitionLog log() {
        return replicas.log(TOPIC, 0).orElseThrow();
    }

    /** Appends a record of a new producer, and lets a second pass. */
    private void append(String value) {
        append("key", value);
    }

    private void append(String key, String value) {
        long offset = log().logEndOffset();
        RecordBatchBuilder batch =
                new RecordBatchBuilder(Compression.NONE).producer(1 + offset, 0, 0);
        batch.append(
                1000, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8), List.of());
        var _ =
                replicas.leader(TOPIC, 0)
                        .orElseThrow()
                        .submit(
                                List.of(batch.build()),
                                OptionalLong.empty(),
                                Acks.ALL,
                                HOUR,
                                () -> true);
        pass(1);
        assertThat(log().highWatermark()).isEqualTo(offset + 1);
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advance(Duration.ofSeconds(1));
            scheduler.runFor(Duration.ofSeconds(1));
        }
    }

    /** Lets the work that is due end, and checks that no visit and no disk operation follow. */
    private void becomeIdle() {
        pass(180);
        assertThat(replicas.counts().logBytes()).isEqualTo(log().sizeBytes());
        long operations = disk.operations();
        MaintenanceQueues queues = replicas.queues();
        for (int second = 0; second < 70; second++) {
            pass(1);
            assertThat(
                            Stream.of(
                                    queues.slowIo,
                                    queues.notes,
                                    queues.checkpoints,
                                    queues.retention,
                                    queues.compaction,
                                    queues.repairs,
                                    queues.sizes))
                    .extracting(MaintenanceQueue::dueCount)
                    .containsOnly(0);
        }
        assertThat(disk.operations()).isEqualTo(operations);
        assertThat(disk.openPaths()).noneMatch(path -> path.startsWith(log().directory()));
    }

    private void stayIdleFor(Duration time) {
        clock.advance(time);
        becomeIdle();
    }

    private void trimWithoutRoom() throws IOException {
        lead(Map.of());
        for (int i = 0; i < 4; i++) {
            append("x".repeat(500_000));
        }
        becomeIdle();
        long totalBytes = disk.totalBytes(directory.path());
        disk.setCapacityBytes(totalBytes - disk.usableBytes(directory.path()) + 100_000);

        log().advanceLogStart(3);
    }

    @Test
    void nobodyIsAdvisedToDeleteRecordsForAnUnfinishedCopy() throws IOException {
        trimWithoutRoom();
        List<ReplicaEntry> both =
                Stream.of(1, BROKER)
                        .map(id ->
                                new ReplicaEntry(
                                        id, directory.directoryId(), true, ReplicaFault.NONE, 9))
                        .toList();
        epoch++;
        apply(
                Map.of(),
                new PartitionEntry(
                        TOPIC,
                        0,
                        both,
                        OptionalInt.of(1),
                        epoch,
                        epoch,
                        List.of(1),
                        List.of(),
                        List.of(),
                        1,
                        false,
                        List.of(BROKER),
                        List.of()));
        pass(31);
        assertThat(compaction.failures())
                .singleElement()
                .asString()
                .contains("--cancel")
                .doesNotContain("A trim before");
    }

    @Test
    void aTrimInsideASegmentFreesItsSpaceOrSaysWhatWould() throws IOException {
        long totalBytes = disk.totalBytes(directory.path());
        trimWithoutRoom();
        pass(31);
        assertThat(compaction.failures())
                .singleElement()
                .asString()
                .contains("more free bytes", "A trim before offset 4");

        disk.setCapacityBytes(totalBytes);
        becomeIdle();
        assertThat(compaction.failures()).isEmpty();
        assertThat(log().sizeBytes()).isBetween(500_000L, 501_000L);
    }

    @Test
    void aQuietLogRestsWithAllItsClaimsOnDisk() throws IOException {
        lead(Map.of("flush", "os"));
        append("a");
        pass(16);
        assertThat(log().checkpoints().isAtRest()).isTrue();
        becomeIdle();
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        LogCheckpointFile stored = LogCheckpointFile.read(disk, log().directory()).orElseThrow();
        assertThat(List.of(stored.recoveryPoint(), stored.highWatermark())).containsOnly(1L);
    }

    @Test
    void aBusyLogStoresItsProgressInItsCheckpointOnceInEachInterval() throws IOException {
        lead(Map.of());
        append("first");
        List<String> forced = new ArrayList<>();
        disk.onBeforeForce(path -> forced.add(path.getFileName().toString()));
        for (int second = 0; second < 70; second++) {
            append("a");
        }
        assertThat(forced).filteredOn("checkpoint.tmp"::equals).hasSize(2);
        assertThat(forced).doesNotContain("fsynced-end");
        disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        LogCheckpointFile stored = LogCheckpointFile.read(disk, log().directory()).orElseThrow();
        assertThat(Math.min(stored.recoveryPoint(), stored.highWatermark())).isGreaterThan(60);
    }

    @Test
    void aLogWithRareAppendsRestsAtMostOnceInEachInterval() throws IOException {
        lead(Map.of());
        List<String> forced = new ArrayList<>();
        disk.onBeforeForce(path -> forced.add(path.getFileName().toString()));
        for (int i = 0; i < 9; i++) {
            append("a");
            pass(19);
        }
        assertThat(forced).filteredOn("checkpoint.tmp"::equals).hasSizeBetween(1, 6);
    }

    @Test
    void anIdleLogRollsAndDeletesAndForgetsProducersByAge() throws IOException {
        lead(Map.of("segment.ms", HOUR_MS, "retention.ms", "7200000"));
        append("a");
        becomeIdle();
        assertThat(log().segmentCount()).isOne();
        stayIdleFor(HOUR);
        assertThat(log().segmentCount()).isEqualTo(2);
        stayIdleFor(HOUR);
        assertThat(log().logStartOffset()).isOne();
        assertThat(replicas.logs().producers().producers()).isOne();
        stayIdleFor(Duration.ofDays(7));
        assertThat(replicas.logs().producers().producers()).isZero();
    }

    @Test
    void anIdleLogRollsWhenAClockThatWasAheadIsCorrected() throws IOException {
        lead(Map.of("segment.ms", HOUR_MS));
        append("a");
        becomeIdle();
        clock.stepWall(Duration.ofDays(-1));
        becomeIdle();
        assertThat(log().segmentCount()).isEqualTo(2);
    }

    @Test
    void anIdleLogFollowsAShorterRetention() throws IOException {
        lead(Map.of());
        append("a");
        stayIdleFor(HOUR);
        lead(Map.of("retention.ms", HOUR_MS));
        becomeIdle();
        assertThat(log().logStartOffset()).isOne();
    }

    @Test
    void anIdleLogDeletesOldRecordsOnceItLeads() throws IOException {
        Map<String, String> configs = Map.of("retention.ms", HOUR_MS);
        lead(configs);
        append("a");
        epoch++;
        apply(configs, OptionalInt.empty());
        stayIdleFor(HOUR);
        assertThat(log().logStartOffset()).isZero();
        epoch++;
        lead(configs);
        becomeIdle();
        assertThat(log().logStartOffset()).isOne();
    }

    @Test
    void anIdleLogIsCompactedAgainOnlyWhenItsTombstoneIsOld() throws IOException {
        lead(
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        HOUR_MS,
                        "delete.retention.ms",
                        "7200000"));
        append("a");
        append(null);
        append("other", "b");
        becomeIdle();
        stayIdleFor(HOUR);
        assertThat(log().compactedEndOffset()).isEqualTo(3);
        stayIdleFor(HOUR);
        assertThat(log().tombstoneHorizon()).isZero();
        stayIdleFor(HOUR);
        assertThat(log().tombstoneHorizon()).isEqualTo(2);
    }

    @Test
    void aTombstoneThatWaitsForOtherReplicasMakesAPassDueWhenTheyHavePassedIt() throws IOException {
        lead(Map.of("cleanup.policy", "compact", "segment.ms", HOUR_MS));
        append(null);
        stayIdleFor(HOUR);
        long laterMs = clock.wallMs() + Duration.ofDays(30).toMillis();
        new LogCompactor(log(), 1 << 10).run(laterMs, 0);
        assertThat(log().compactionNeed().idleUntilMs()).isLessThan(laterMs);
        assertThat(log().compactionNeed().isDue(laterMs, 0)).isFalse();
        assertThat(log().compactionNeed().isDue(laterMs, 1)).isTrue();
    }

    @Test
    void aLogThatCannotBeCompactedIsReportedUntilItCan() throws IOException {
        lead(Map.of("cleanup.policy", "compact", "segment.ms", HOUR_MS));
        append("a");
        append("b");
        disk.refuseDescriptors(path -> path.toString().endsWith(".compacted"));
        clock.advance(HOUR);
        pass(90);
        assertThat(compaction.failures())
                .extracting(ReplicaCompaction.Failure::partition)
                .containsExactly(log().partition());
        assertThat(compaction.backlogBytes()).isEqualTo(log().sizeBytes());

        disk.refuseDescriptors(path -> false);
        becomeIdle();
        assertThat(compaction.failures()).isEmpty();
        assertThat(compaction.backlogBytes()).isZero();
        assertThat(compaction.bytesWritten()).isEqualTo(log().sizeBytes());
    }

    @Test
    void aCompactionThatHangsIsReported() throws IOException {
        lead(Map.of("cleanup.policy", "compact", "segment.ms", HOUR_MS));
        append("a");
        append("b");
        List<ReplicaCompaction.Failure> reported = new ArrayList<>();
        disk.onBeforeForce(path -> {
            if (path.toString().endsWith(".compacted")) {
                clock.advance(Duration.ofMinutes(2));
                reported.addAll(compaction.failures());
            }
        });
        stayIdleFor(HOUR);
        assertThat(reported)
                .extracting(ReplicaCompaction.Failure::partition)
                .containsExactly(log().partition());
        assertThat(compaction.failures()).isEmpty();
    }

    @Test
    void anIdleLogRevokesAForgottenSlice() throws IOException {
        lead(Map.of());
        append("a");
        becomeIdle();
        assertThat(log().read(0, 1, 1)).isInstanceOf(LogSlice.class);
        becomeIdle();
        assertThat(log().openSlices()).isZero();
    }

    @Test
    void aRemovedReplicaLeavesTheQueuesAndTheSize() throws IOException {
        lead(Map.of());
        append("a");
        assertThat(replicas.counts().logBytes()).isPositive();
        replicas.applyImage(MetadataImage.EMPTY.at(new MetadataVersion(1, 20)));
        assertThat(replicas.counts().logBytes()).isZero();
        assertThat(replicas.queues().checkpoints.dueCount()).isZero();
    }
}
