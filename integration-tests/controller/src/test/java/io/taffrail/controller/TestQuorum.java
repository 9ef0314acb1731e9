// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.taffrail.api.internal.v1.AllocateProducerIdsRequest;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ControllerServiceGrpc.ControllerServiceBlockingStub;
import io.taffrail.api.internal.v1.DescribeControllersRequest;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.api.v1.ControllerRef;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.RaftDirectory;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Several controllers in this process, each with a real gRPC server, on real Raft. */
final class TestQuorum implements AutoCloseable {
    static final long DEADLINE_SECONDS = 60;

    private final Path folder;
    private final Map<Integer, ControllerPeer> addresses = new TreeMap<>();
    private final Map<Integer, DirectoryId> disks = new TreeMap<>();
    private final Map<Integer, Running> running =
            new ConcurrentSkipListMap<>(); // some tests use it from a second thread
    private final Map<DirectoryId, TestHome> homes = new ConcurrentHashMap<>();
    private long snapshotThreshold = 20_000;

    /** Controller that is running. */
    final class Running implements AutoCloseable {
        final ControllerNode node;
        final CompletableFuture<String> death = new CompletableFuture<>();
        final TestHome home;
        final ManagedChannel channel;
        private final HostPort api;
        private final Server server;

        private Running(ControllerSettings settings) throws Exception {
            home = homes.computeIfAbsent(settings.directoryId(), disk -> new TestHome());
            ControllerEnvironment base = TestSettings.environment(death::complete);
            node =
                    ControllerNode.start(
                            settings,
                            new ControllerEnvironment(
                                    base.clock(),
                                    base.connections(),
                                    home,
                                    death::complete,
                                    Optional.empty()));
            api = addresses.get(settings.nodeId()).apiAddress();
            NettyServerBuilder builder =
                    NettyServerBuilder.forAddress(new InetSocketAddress(api.host(), api.port()));
            node.services().forEach(builder::addService);
            server = builder.build().start();
            channel = NettyChannelBuilder.forAddress(api.host(), api.port()).usePlaintext().build();
        }

        ControllerServiceBlockingStub controller() {
            return ControllerServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
        }

        ChangeQuorumResponse change(ChangeQuorumRequest request) {
            return QuorumServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .changeQuorum(request);
        }

        long allocate() {
            return controller()
                    .allocateProducerIds(AllocateProducerIdsRequest.getDefaultInstance())
                    .getFirstProducerId();
        }

        DescribeQuorumResponse describe() {
            return controller()
                    .describeControllers(DescribeControllersRequest.getDefaultInstance())
                    .getQuorum();
        }

        @Override
        public void close() {
            channel.shutdownNow();
            node.close();
            server.shutdownNow();
            try {
                channel.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS);
                server.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS);
                FreePorts.awaitFree(api.port());
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    /** Assigns ports and disks, but starts nothing. */
    TestQuorum(Path folder, int... nodeIds) {
        this.folder = folder;
        for (int nodeId : nodeIds) {
            assign(nodeId);
        }
    }

    private void assign(int nodeId) {
        addresses.put(nodeId, new ControllerPeer(nodeId, FreePorts.next(), FreePorts.next()));
        disks.put(nodeId, DirectoryId.random());
    }

    void snapshotEvery(long entries) {
        snapshotThreshold = entries;
    }

    /** Stores the formation that builds with this feature level would have agreed on. */
    void formedAt(int featureLevel) throws IOException {
        List<QuorumVoter> peers = new ArrayList<>();
        addresses.forEach((id, peer) ->
                peers.add(
                        new QuorumVoter(
                                new RaftPeerName(id, disks.get(id)),
                                peer.raftAddress(),
                                peer.apiAddress())));
        for (QuorumVoter peer : peers) {
            new RaftDirectory(raftFolder(peer.name().nodeId()), peer.name())
                    .store(QuorumFormation.of(peer.name(), peers, featureLevel));
        }
    }

    List<ControllerPeer> list() {
        return List.copyOf(addresses.values());
    }

    Running start(int nodeId) throws Exception {
        return start(nodeId, list());
    }

    Running start(int nodeId, List<ControllerPeer> list) throws Exception {
        Running started = new Running(settings(nodeId, list));
        running.put(nodeId, started);
        return started;
    }

    ControllerSettings settings(int nodeId, List<ControllerPeer> list) {
        return new ControllerSettings(
                nodeId,
                disks.get(nodeId),
                Optional.empty(),
                raftFolder(nodeId),
                addresses.get(nodeId).raftAddress(),
                list,
                Duration.ofMillis(500),
                TopicDefaults.BUILT_IN,
                1,
                0,
                Duration.ofSeconds(30),
                Duration.ofMillis(500),
                snapshotThreshold,
                false,
                ReplicaLimits.fitting(768 << 20, 256 << 20),
                "test");
    }

    Path raftFolder(int nodeId) {
        return folder.resolve(nodeId + "-" + disks.get(nodeId));
    }

    void startAll() throws Exception {
        for (int nodeId : addresses.keySet()) {
            start(nodeId);
        }
    }

    void stop(int nodeId) {
        running.remove(nodeId).close();
    }

    /** Adds a node with an empty disk to the list of controllers. */
    void addNode(int nodeId) {
        assign(nodeId);
    }

    /** Gives a node other addresses for its next start. */
    void changeAddresses(int nodeId) {
        addresses.put(nodeId, new ControllerPeer(nodeId, FreePorts.next(), FreePorts.next()));
    }

    /** Gives a node an empty disk for its next start. */
    void wipe(int nodeId) {
        disks.put(nodeId, DirectoryId.random());
    }

    ControllerRef ref(int nodeId) {
        return ControllerRef.newBuilder()
                .setNodeId(nodeId)
                .setDirectoryId(disks.get(nodeId).toString())
                .build();
    }

    Running node(int nodeId) {
        return running.get(nodeId);
    }

    List<Running> all() {
        return new ArrayList<>(running.values());
    }

    /**
     * Waits until all running controllers have caught up. Any of them may then stop, as long as
     * there is a majority.
     */
    void awaitReady() throws InterruptedException {
        for (Running each : all()) {
            await(() -> each.node.notReadyReasons().isEmpty(), "all are ready");
        }
    }

    /** Waits for an active controller and returns its node id. */
    int awaitActive() throws InterruptedException {
        return awaitOneActive().getKey();
    }

    /** Waits for an active controller and returns it. It may have been stopped meanwhile. */
    Running activeNode() throws InterruptedException {
        return awaitOneActive().getValue();
    }

    private Map.Entry<Integer, Running> awaitOneActive() throws InterruptedException {
        List<Map.Entry<Integer, Running>> active = new ArrayList<>();
        await(
                () -> {
                    running.entrySet().stream()
                            .filter(each -> each.getValue().node.active())
                            .forEach(active::add);
                    return !active.isEmpty();
                },
                "one of the controllers is active");
        return active.get(0);
    }

    /**
     * Waits until each running controller has applied as much as the active one, and checks that
     * their metadata is equal then. The active one may still be adding its own first commands.
     */
    void awaitEqual() throws InterruptedException {
        Running active = activeNode();
        for (Running each : all()) {
            await(
                    () -> {
                        MetadataImage target = active.node.image();
                        MetadataImage own = each.node.image();
                        if (!own.version().equals(target.version())) {
                            return false;
                        }
                        assertThat(own).isEqualTo(target);
                        return true;
                    },
                    "all controllers have applied as much as the active one");
        }
    }

    /**
     * Sends a request to the active controller, and repeats it until one of them answers, as
     * brokers do.
     */
    ChangeQuorumResponse change(ChangeQuorumRequest request) throws InterruptedException {
        return askActive(active -> active.change(request));
    }

    /** Allocates producer ids, with repetitions as in {@link #change}. Returns the first id. */
    long allocate() throws InterruptedException {
        return askActive(Running::allocate);
    }

    private <T> T askActive(Function<Running, T> request) throws InterruptedException {
        while (true) {
            try {
                return request.apply(node(awaitActive()));
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                    throw e;
                }
                Thread.sleep(20);
            }
        }
    }

    interface Condition {
        boolean holds();
    }

    static void await(Condition condition, String what) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
        while (!condition.holds()) {
            requireInTime(System.nanoTime() - deadline < 0, what);
            Thread.sleep(20);
        }
    }

    @Override
    public void close() {
        for (Running each : all()) {
            each.close();
        }
    }
}
