// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.lifecycle.FaultReporter;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.SimulatedMachine;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Acks;
import io.taffrail.model.HostPort;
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
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a replica whose fsync hangs, with the upkeep of production in simulated time. */
@Timeout(60)
class SlowDiskTest {
    private static final int BROKER = 3;
    private static final TopicId TOPIC = new TopicId(7, 8);
    private static final Duration LOOK = Duration.ofSeconds(1);

    private final SimulatedClock clock = new SimulatedClock();
    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final SimulatedScheduler scheduler = new SimulatedScheduler(1);
    private final ExecutorService fsyncs = Executors.newSingleThreadExecutor();
    private final CountDownLatch hangs = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);
    private ControllerChannels channels;
    private DataDirectory directory;
    private FaultReporter faults;
    private ReplicaSupervisor replicas;
    private ReplicaMaintenance upkeep;

    @BeforeEach
    void start() throws Exception {
        SimulatedProcess process =
                new SimulatedProcess(
                        scheduler,
                        "broker",
                        failure -> {
                            throw new AssertionError(failure);
                        });
        channels =
                new ControllerChannels(
                        Map.of(1, new HostPort("127.0.0.1", 1)), new NettyChannelFactory());
        faults = new FaultReporter(BROKER, channels, process.executor("reports"), clock);
        directory =
                DataDirectory.open(disk, Path.of("/data"), BROKER, new SimulatedMachine(), clock);
        replicas =
                new ReplicaSupervisor(
                        TestReplicas.environment(
                                BROKER, directory.directoryId(), faults, Runnable::run),
                        TestReplicas.logs(
                                disk,
                                clock,
                                fsyncs,
                                new DiskReserve(disk, directory.path(), clock, 0),
                                directory),
                        TopicDefaults.BUILT_IN);
        Duration never = Duration.ofDays(1);
        upkeep =
                new ReplicaMaintenance(
                        replicas,
                        new RetentionClock(clock),
                        new ReplicaMaintenance.Intervals(never, never),
                        process.executor("timer"),
                        process.executor("notes"),
                        process.executor("upkeep"));
        replicas.applyImage(image());
    }

    @AfterEach
    void stop() throws Exception {
        released.countDown();
        upkeep.close();
        replicas.close();
        directory.close();
        channels.close();
        fsyncs.shutdownNow();
    }

    private MetadataImage image() {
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
                        0,
                        0,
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
                .at(new MetadataVersion(1, 10));
    }

    private void appendAndHang() throws InterruptedException {
        disk.onBeforeForce(path -> {
            if (path.toString().endsWith(".log")) {
                hangs.countDown();
                awaitRelease();
            }
        });
        PartitionLeader leader = replicas.leader(TOPIC, 0).orElseThrow();
        assertThat(
                        leader.submit(
                                        List.of(batch()),
                                        OptionalLong.empty(),
                                        Acks.ALL,
                                        LOOK,
                                        () -> true)
                                .join())
                .isInstanceOf(AppendTicket.Accepted.class);
        requireInTime(hangs.await(30, TimeUnit.SECONDS), "the disk hangs");
    }

    private void awaitRelease() {
        try {
            released.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Lets time pass in steps of one second, as the upkeep checks every second. */
    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advance(LOOK);
            scheduler.runFor(LOOK);
        }
    }

    @Test
    void p10AWriteThatHangsForFiveSecondsGivesLeadershipsAwayUntilItIsThrough() throws Exception {
        appendAndHang();
        pass(4);
        assertThat(faults.directorySlow()).as("after 4 s").isFalse();
        pass(2);
        assertThat(faults.directorySlow()).as("after 6 s").isTrue();
        assertThat(faults.directoryOffline()).isFalse();

        released.countDown();
        PartitionLog log = replicas.log(TOPIC, 0).orElseThrow();
        log.whenDurable(1).get(30, TimeUnit.SECONDS);
        pass(4);
        assertThat(faults.directorySlow()).as("after the fsync has finished").isFalse();
    }

    @Test
    void p10AWriteThatHangsForThirtySecondsFencesTheBrokerUntilItIsThrough() throws Exception {
        appendAndHang();
        pass(28);
        assertThat(faults.directorySlow()).isTrue();
        assertThat(faults.directoryHung()).as("after 28 s").isFalse();
        pass(3);
        assertThat(faults.directoryHung()).as("after 31 s").isTrue();

        released.countDown();
        replicas.log(TOPIC, 0).orElseThrow().whenDurable(1).get(30, TimeUnit.SECONDS);
        pass(4);
        assertThat(faults.directoryHung()).isFalse();
        assertThat(faults.directoryOffline()).isFalse();
    }

    @Test
    void p10AWriteOfASmallFileThatHangsCountsToo() throws Exception {
        disk.onBeforeWrite(path -> {
            if (path.toString().endsWith(".producers")) {
                hangs.countDown();
                awaitRelease();
            }
        });
        PartitionLog log = replicas.log(TOPIC, 0).orElseThrow();
        log.appendAsLeader(batch(), 1);
        clock.advance(log.config().segmentAge()); // so the next append rolls
        Future<?> append = fsyncs.submit(() -> log.appendAsLeader(batch(), 1));
        requireInTime(hangs.await(30, TimeUnit.SECONDS), "the disk hangs");

        pass(6);

        assertThat(faults.directorySlow()).isTrue();
        released.countDown();
        append.get();
    }

    @Test
    void p18AStopAfterAFailedFsyncClaimsOnlyDurableRecords() throws Exception {
        PartitionLog log = replicas.log(TOPIC, 0).orElseThrow();
        assertThat(log.appendAsLeader(batch(), 0)).isInstanceOf(AppendResult.Appended.class);
        disk.onBeforeForce(path -> {
            throw new IOException("Input/output error");
        });
        assertThatThrownBy(log::flush).isInstanceOf(IOException.class);

        assertThat(replicas.close().orElseThrow().values()).containsExactly(0L);
    }

    private static ProducedBatch batch() {
        RecordBatchBuilder made = new RecordBatchBuilder(Compression.NONE);
        made.append(1000, null, "a".getBytes(UTF_8), List.of());
        return made.build();
    }
}
