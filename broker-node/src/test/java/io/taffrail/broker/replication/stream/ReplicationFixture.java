// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.broker.transport.stream.InjectingAllocator;
import io.taffrail.broker.transport.stream.ReceiveBuffers;
import io.taffrail.broker.transport.stream.ZeroCopy;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.TestImages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Leader with a server on loopback, and a follower of its partitions. */
final class ReplicationFixture implements AutoCloseable {
    static final int LEADER = 1;
    static final int FOLLOWER = 2;
    static final long FOLLOWER_EPOCH = 1;
    static final int EPOCH = 5;

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final FileSystem files;
    private final Path directory;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(1);
    private final FakeClusterView cluster = new FakeClusterView();
    private final FakeSources sources = new FakeSources();
    private final InjectingAllocator allocator = new InjectingAllocator(MemoryPlan.ofThisProcess());
    private final ReplicaFeeds feeds;
    private final CatchUpThrottle throttle =
            new CatchUpThrottle(Clock.SYSTEM, CatchUpThrottle.UNLIMITED);
    private final ReplicaFetchers fetchers;
    private final Map<ReplicationTrafficClass, ManagedChannel> channels =
            new EnumMap<>(ReplicationTrafficClass.class);
    private final List<LogSource> led = new ArrayList<>();
    private final List<LogTarget> followed = new ArrayList<>();
    private Optional<Server> server = Optional.empty();

    ReplicationFixture(Path directory) {
        this(new NioFileSystem(), directory, FetcherLimits.DEFAULT);
    }

    /** Creates a fixture on a simulated disk, which never waits. */
    ReplicationFixture(SimulatedDisk disk) {
        this(disk, Path.of("/"), FetcherLimits.DEFAULT);
    }

    ReplicationFixture(FileSystem files, Path directory, FetcherLimits limits) {
        this.files = files;
        this.directory = directory;
        cluster.apply(TestImages.broker(LEADER, "leader"), TestImages.broker(FOLLOWER, "follower"));
        feeds =
                new ReplicaFeeds(
                        new FeedEnvironment(LEADER, cluster, sources, threads, timer, Clock.SYSTEM),
                        Optional.of(allocator),
                        new ZeroCopy(allocator, threads, timer));
        fetchers =
                new ReplicaFetchers(
                        new FetcherEnvironment(
                                new FollowerIdentity(
                                        FOLLOWER, cluster::clusterId, () -> FOLLOWER_EPOCH),
                                (brokerId, traffic, thread) -> channel(brokerId, traffic),
                                throttle,
                                new ReceiveBuffers(8 << 20),
                                List.of(threads),
                                threads,
                                threads,
                                timer,
                                Clock.SYSTEM,
                                new Random(7)),
                        limits);
        startServer();
    }

    /** Stops the ticks of both sides for good, so that nothing is sent or done for their sake. */
    void stopTicks() {
        timer.shutdown();
    }

    void startServer() {
        serve(feeds.service());
    }

    /** Replaces the leader's service by another one. */
    void serve(ServerServiceDefinition service) {
        stopServer();
        try {
            server =
                    Optional.of(
                            NettyServerBuilder.forAddress(
                                            new InetSocketAddress(
                                                    InetAddress.getLoopbackAddress(), 0))
                                    .directExecutor()
                                    .withChildOption(ChannelOption.ALLOCATOR, allocator)
                                    .addService(service)
                                    .build()
                                    .start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Breaks all connections. New ones are refused until a server starts. */
    synchronized void stopServer() {
        server.ifPresent(Server::shutdownNow);
        server = Optional.empty();
        breakConnections();
    }

    /** Breaks all connections. The next call opens a new one. */
    synchronized void breakConnections() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }

    private synchronized Optional<Channel> channel(int brokerId, ReplicationTrafficClass traffic) {
        assertThat(brokerId).isEqualTo(LEADER);
        return server.map(running -> channels.computeIfAbsent(traffic, key -> connect(running)));
    }

    private static ManagedChannel connect(Server running) {
        return NettyChannelBuilder.forAddress("127.0.0.1", running.getPort())
                .usePlaintext()
                .maxInboundMessageSize(64 << 20)
                .build();
    }

    /** Returns a channel to the leader for use by the test. */
    synchronized Channel channel() {
        return channel(LEADER, ReplicationTrafficClass.IN_SYNC).orElseThrow();
    }

    FakeClusterView cluster() {
        return cluster;
    }

    ReplicaFeeds feeds() {
        return feeds;
    }

    ReplicaFetchers fetchers() {
        return fetchers;
    }

    CatchUpThrottle throttle() {
        return throttle;
    }

    long injections() {
        return allocator.injections();
    }

    // Partitions

    static TopicPartition partition(int number) {
        return new TopicPartition("orders", new TopicId(3, 4), number);
    }

    /** Creates a leader's log. The follower cannot find it yet. */
    PartitionLog leadersLog(TopicPartition partition) {
        return Logs.open(
                files, directory.resolve("leader"), partition, Runnable::run, LogListener.NONE);
    }

    LogSource lead(TopicPartition partition) {
        return lead(leadersLog(partition), EPOCH);
    }

    LogSource lead(PartitionLog log, int leaderEpoch) {
        LogSource source = new LogSource(log, leaderEpoch);
        led.add(source);
        sources.put(source);
        return source;
    }

    /** Creates a replica that does not follow yet. */
    LogTarget replica(TopicPartition partition, int leaderEpoch) {
        LogTarget target =
                LogTarget.open(
                        files,
                        directory.resolve("follower"),
                        partition,
                        LEADER,
                        leaderEpoch,
                        threads);
        followed.add(target);
        return target;
    }

    LogTarget follow(TopicPartition partition) {
        LogTarget target = replica(partition, EPOCH);
        fetchers.follow(target);
        return target;
    }

    static boolean equal(LogSource source, LogTarget target) {
        return source.log().logEndOffset() == target.log().logEndOffset()
                && source.log().logStartOffset() == target.log().logStartOffset();
    }

    /**
     * Waits until the replica has all records of its leader, and checks that both logs are equal in
     * every byte.
     */
    static void awaitEqual(LogSource source, LogTarget target) {
        await("the replica has all of " + source.partition(), () -> equal(source, target));
        assertThat(Arrays.equals(Logs.contents(source.log()), Logs.contents(target.log())))
                .as("%s is equal in every byte", source.partition())
                .isTrue();
    }

    static void awaitAcknowledged(LogSource source) {
        await(
                "everything is acknowledged",
                () -> source.log().highWatermark() == source.log().logEndOffset());
    }

    /** Waits for a condition. Fails if it does not become true in time. */
    static void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            requireInTime(System.nanoTime() < deadline, what);
            try {
                TimeUnit.MILLISECONDS.sleep(2);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** Ends all streams, and checks that no memory is held afterwards. */
    @Override
    public void close() {
        fetchers.close();
        followed.forEach(target -> {
            await("the replica has no subscriptions", () -> target.listenerCount() == 0);
            assertThat(target.calledTwiceAtOnce()).isFalse();
        });
        stopServer();
        led.forEach(source -> {
            await("the leader has no subscriptions", () -> source.listenerCount() == 0);
            await("all slices are closed", () -> source.log().openSlices() == 0);
        });
        await("no bytes are in flight", () -> feeds.heldBytes() == 0);
        await("the metadata has no subscriptions", () -> cluster.listenerCount() == 0);
        timer.shutdownNow();
        threads.shutdown();
        led.forEach(source -> Logs.close(source.log()));
        followed.forEach(target -> Logs.close(target.log()));
    }
}
