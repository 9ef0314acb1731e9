// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static java.util.concurrent.CompletableFuture.runAsync;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.TestImages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionFinderTest {
    private static final TopicId TOPIC = new TopicId(1, 2);

    @TempDir Path folder;
    private final NioFileSystem files = new NioFileSystem();
    private final FakeClusterView cluster = new FakeClusterView();
    private DataDirectory directory;
    private ReplicaSupervisor replicas;
    private PartitionFinder finder;

    @BeforeEach
    void start() throws IOException {
        directory = DataDirectory.open(files, folder.resolve("data"), 1);
        replicas = replicas(directory.directoryId(), Runnable::run);
        finder = new PartitionFinder(1, cluster, replicas, MemoryPlan.ofThisProcess());
        cluster.apply(TestImages.broker(2, "two.example"));
        cluster.apply(TestImages.topic("orders", TOPIC, 2, 2));
    }

    private ReplicaSupervisor replicas(DirectoryId directoryId, Executor blocking) {
        DiskReserve reserve = new DiskReserve(files, directory.path(), Clock.SYSTEM, 0);
        return new ReplicaSupervisor(
                TestReplicas.environment(1, directoryId, TestReplicas.NO_FAULTS, blocking),
                TestReplicas.logs(files, Clock.SYSTEM, Runnable::run, reserve, directory),
                TopicDefaults.BUILT_IN);
    }

    @AfterEach
    void stop() throws IOException {
        directory.close();
    }

    @Test
    void namesTheLeaderThatIsElsewhere() throws Exception {
        assertThat(find("orders", 1))
                .isEqualTo(
                        new PartitionLookup.Elsewhere(
                                new TopicPartition("orders", TOPIC, 1),
                                2,
                                new HostPort("two.example", 9650),
                                1));
    }

    @Test
    void tellsWhatIsUnknown() throws Exception {
        assertThat(failure(find("payments", 0)).message()).contains("no topic 'payments'");
        assertThat(failure(find("orders", 2)).message()).contains("has 2 partitions");
        PartitionQuery another =
                new PartitionQuery(
                        "orders", 0, Optional.of(new TopicId(9, 9)), OptionalInt.empty());
        LogFailure failure = failure(finder.find(another).get());
        assertThat(failure.error()).isEqualTo(LogError.UNKNOWN_TOPIC);
        assertThat(failure.message()).contains("deleted and created again");
    }

    /** The topic may be new and not yet known to this broker, so clients must continue to retry. */
    @Test
    void deniesNothingUnlessAControllerConfirmsIt() throws Exception {
        cluster.setConfirmed(false);
        PartitionQuery another =
                new PartitionQuery(
                        "orders", 0, Optional.of(new TopicId(9, 9)), OptionalInt.empty());
        for (PartitionLookup lookup :
                List.of(find("payments", 0), find("orders", 2), finder.find(another).get())) {
            assertThat(failure(lookup).error()).isEqualTo(LogError.LEADER_UNKNOWN);
            assertThat(failure(lookup).message()).contains("no controller has confirmed");
        }
        assertThat(find("orders", 1)).isInstanceOf(PartitionLookup.Elsewhere.class);
    }

    /** Clients stop retrying when the answer is that there is no such topic. */
    @Test
    void knowsNothingOfAnyTopicBeforeItReadTheMetadata() throws Exception {
        FakeClusterView unread = new FakeClusterView();
        PartitionFinder starting =
                new PartitionFinder(1, unread, replicas, MemoryPlan.ofThisProcess());

        LogFailure failure =
                failure(
                        starting.find(
                                        new PartitionQuery(
                                                "orders", 0, Optional.empty(), OptionalInt.empty()))
                                .get());

        assertThat(failure.error()).isEqualTo(LogError.LEADER_UNKNOWN);
        assertThat(failure.message()).contains("has just started");
    }

    @Test
    void waitsForTheEpochThatTheClientKnows() throws Exception {
        CompletableFuture<PartitionLookup> found =
                finder.find(new PartitionQuery("orders", 0, Optional.empty(), OptionalInt.of(3)));
        assertThat(found).isNotDone();
        cluster.apply(TestImages.partition(TOPIC, 0, 2, OptionalInt.of(2), 3));
        assertThat(found.get(30, TimeUnit.SECONDS))
                .isEqualTo(
                        new PartitionLookup.Elsewhere(
                                new TopicPartition("orders", TOPIC, 0),
                                2,
                                new HostPort("two.example", 9650),
                                3));
    }

    /** Clients would retry forever if the answer were that they have to wait. */
    @Test
    void refusesForGoodAnEpochThatTheTopicNeverHad() throws Exception {
        LogFailure failure =
                failure(
                        finder.find(
                                        new PartitionQuery(
                                                "orders", 0, Optional.empty(), OptionalInt.of(3)))
                                .get(30, TimeUnit.SECONDS));
        assertThat(failure.error()).isEqualTo(LogError.UNKNOWN_TOPIC);
        assertThat(failure.message())
                .contains("orders-0 is in leader epoch 1 and never had epoch 3");
    }

    /** Without a controller it is unknown whether the epoch exists. */
    @Test
    void saysSoWhenTheEpochDoesNotCome() throws Exception {
        cluster.setConfirmed(false);
        LogFailure failure =
                failure(
                        finder.find(
                                        new PartitionQuery(
                                                "orders", 0, Optional.empty(), OptionalInt.of(3)))
                                .get(30, TimeUnit.SECONDS));
        assertThat(failure.error()).isEqualTo(LogError.LEADER_UNKNOWN);
        assertThat(failure.message()).contains("leader epoch 3");
    }

    @Test
    void tellsWhenNobodyLeadsOrTheReplicaHereIsNotOpen() throws Exception {
        cluster.apply(TestImages.partition(TOPIC, 0, 2, OptionalInt.empty(), 4));
        LogFailure leaderless = failure(find("orders", 0));
        assertThat(leaderless.error()).isEqualTo(LogError.LEADER_UNKNOWN);
        assertThat(leaderless.metadata()).containsEntry("leader_epoch", "4");
        cluster.apply(TestImages.partition(TOPIC, 1, 1, OptionalInt.of(1), 4));
        assertThat(failure(find("orders", 1)).message()).contains("being opened");
    }

    /** Otherwise requests fail although this broker serves them a moment later. */
    @Test
    void waitsForALogThatIsBeingOpened() throws Exception {
        CountDownLatch mayOpen = new CountDownLatch(1);
        ReplicaSupervisor opening =
                replicas(
                        TestImages.directoryOf(1),
                        task -> new Thread(() -> awaitThenRun(mayOpen, task)).start());
        cluster.apply(TestImages.partition(TOPIC, 1, 1, OptionalInt.of(1), 4));
        MetadataImage image = cluster.image();
        CompletableFuture<Void> applied = runAsync(() -> apply(opening, image));

        CompletableFuture<PartitionLookup> found =
                new PartitionFinder(1, cluster, opening, MemoryPlan.ofThisProcess())
                        .find(
                                new PartitionQuery(
                                        "orders", 1, Optional.empty(), OptionalInt.empty()));
        assertThat(found).isNotDone();
        mayOpen.countDown();
        applied.get(30, TimeUnit.SECONDS);
        cluster.set(image); // each image is published after it was applied

        assertThat(found.get(30, TimeUnit.SECONDS)).isInstanceOf(PartitionLookup.Here.class);
        opening.abandon();
    }

    private static void awaitThenRun(CountDownLatch latch, Runnable task) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        task.run();
    }

    private static void apply(ReplicaSupervisor replicas, MetadataImage image) {
        try {
            replicas.applyImage(image);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void findsNothingOnceTheBrokerStops() throws Exception {
        finder.close(LogFailure.of(LogError.SHUTTING_DOWN, "stopping"));
        assertThat(failure(find("orders", 1)).error()).isEqualTo(LogError.SHUTTING_DOWN);
    }

    private PartitionLookup find(String topic, int partition) throws Exception {
        return finder.find(
                        new PartitionQuery(topic, partition, Optional.empty(), OptionalInt.empty()))
                .get(30, TimeUnit.SECONDS);
    }

    private static LogFailure failure(PartitionLookup lookup) {
        return ((PartitionLookup.Failed) lookup).failure();
    }
}
