// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.FlushObserver;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.SimulatedMachine;
import io.taffrail.broker.testing.HangingFiles;
import io.taffrail.broker.testing.NoHolds;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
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
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the roles and the waiting appends of a replica while a write to its log hangs. */
@Timeout(60)
class HungWriteTest {
    private static final int BROKER = 3;
    private static final TopicId TOPIC = new TopicId(7, 8);
    private static final Duration LONG = Duration.ofMinutes(1);

    private final SimulatedClock clock = new SimulatedClock();
    private final HangingFiles files = new HangingFiles(new SimulatedDisk(1));
    private final ExecutorService appenders = Executors.newCachedThreadPool();
    private DataDirectory directory;
    private ReplicaSupervisor replicas;
    private CompletableFuture<AppendTicket> hung;

    @BeforeEach
    void hangAWrite() throws Exception {
        directory =
                DataDirectory.open(files, Path.of("/data"), BROKER, new SimulatedMachine(), clock);
        replicas =
                new ReplicaSupervisor(
                        new ReplicaEnvironment(
                                BROKER,
                                directory.directoryId(),
                                () -> 1,
                                ReplicaStateFactory.PROTOCOL,
                                LONG,
                                clock,
                                appenders,
                                Runnable::run,
                                TestReplicas.NO_FAULTS,
                                (proposal, answer) -> {},
                                target -> {},
                                FlushObserver.NONE,
                                MemoryPlan.ofThisProcess(),
                                TestReplicas.NO_TIERS,
                                TestReplicas.noBackups(),
                                new NoHolds()),
                        TestReplicas.logs(
                                files,
                                clock,
                                Runnable::run,
                                new DiskReserve(files, directory.path(), clock, 0),
                                directory),
                        TopicDefaults.BUILT_IN);
        replicas.applyImage(image(0));
        Future<?> hangs = files.hang(HangingFiles.Access.WRITE, ".log");
        hung = submit(() -> true);
        hangs.get();
    }

    @AfterEach
    void stop() {
        files.release();
        replicas.close();
        appenders.shutdown();
    }

    private MetadataImage image(int leaderEpoch) {
        PartitionEntry partition =
                new PartitionEntry(
                        TOPIC,
                        0,
                        List.of(
                                new ReplicaEntry(
                                        BROKER,
                                        directory.directoryId(),
                                        true,
                                        ReplicaFault.NONE,
                                        9)),
                        OptionalInt.of(BROKER),
                        leaderEpoch,
                        leaderEpoch,
                        List.of(BROKER),
                        List.of(),
                        List.of(),
                        1,
                        false,
                        List.of(),
                        List.of());
        return MetadataImage.EMPTY
                .apply(
                        new MetadataChange.TopicChanged(
                                new TopicEntry(
                                        TOPIC,
                                        "orders",
                                        new TreeMap<>(),
                                        PartitionerType.MURMUR2,
                                        1)))
                .apply(new MetadataChange.PartitionChanged(partition))
                .at(new MetadataVersion(1, 10 + leaderEpoch));
    }

    private LeaderReplica leader() {
        return replicas.leader(TOPIC, 0).orElseThrow();
    }

    private CompletableFuture<AppendTicket> submit(BooleanSupplier wanted) {
        ProducedBatch batch =
                new RecordBatchBuilder(Compression.NONE)
                        .append(1_000, null, new byte[1], List.of())
                        .build();
        return leader().submit(List.of(batch), OptionalLong.empty(), Acks.ALL, LONG, wanted);
    }

    private static void assertRefused(CompletableFuture<AppendTicket> ticket, LogError error) {
        assertThat(ticket)
                .isCompletedWithValueMatching(each ->
                        each instanceof AppendTicket.Refused refused
                                && refused.failure().error() == error);
    }

    @Test
    void p15AnEpochEndsAtOnceAndTheNextBeginsAfterItsLastWrite() throws Exception {
        CompletableFuture<AppendTicket> queued = submit(() -> true);

        replicas.applyImage(image(1));
        replicas.applyImage(image(2));

        assertRefused(hung, LogError.NOT_LEADER);
        assertRefused(queued, LogError.NOT_LEADER);
        assertThat(replicas.leader(TOPIC, 0)).isEmpty();
        files.release();
        while (!replicas.isComplete()) {
            TimeUnit.MILLISECONDS.sleep(1);
            replicas.complete();
        }
        assertThat(leader().leaderEpoch()).isEqualTo(2);
        assertThat(leader().logEndOffset()).isEqualTo(1);
    }

    @Test
    void p15AppendsBehindAHungWriteAreDroppedWhenLateOrCancelled() {
        CompletableFuture<AppendTicket> late = submit(() -> true);
        CompletableFuture<AppendTicket> cancelled = submit(() -> false);

        replicas.tickBusyLeaders();
        assertThat(cancelled).isDone();
        assertThat(late).isNotDone();
        clock.advance(LONG);
        replicas.tickBusyLeaders();

        assertRefused(hung, LogError.NOT_COMMITTED_IN_TIME);
        assertRefused(late, LogError.NOT_COMMITTED_IN_TIME);
        files.release();
        submit(() -> true).join();
        assertThat(leader().logEndOffset()).isEqualTo(2);
    }

    @Test
    void theHighWatermarkDoesNotWaitForTheWrite() {
        PartitionLog log = replicas.log(TOPIC, 0).orElseThrow();

        assertThat(appenders.submit(() -> log.advanceHighWatermark(1)))
                .succeedsWithin(Duration.ofSeconds(30));

        assertThat(log.highWatermark()).isZero();
    }
}
