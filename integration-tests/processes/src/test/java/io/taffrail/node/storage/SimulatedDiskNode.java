// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import io.taffrail.broker.node.Node;
import io.taffrail.broker.node.NodeEnvironment;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.state.directory.HostMachine;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import io.taffrail.workload.Deadline;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Node in this process, on a simulated disk that loses data without an fsync when its power is cut.
 * Keeps its address over restarts.
 */
public final class SimulatedDiskNode implements AutoCloseable {
    private final SimulatedDisk disk;
    private final Path data;
    private final List<String> sets;
    private HostPort api = new HostPort("127.0.0.1", 0);
    private Node node;
    private LifeDisk life;
    private int boots;

    /**
     * @param data path on the simulated disk, and on the real one for Raft
     */
    public SimulatedDiskNode(SimulatedDisk disk, Path data, String... sets) {
        this.disk = disk;
        this.data = data;
        this.sets = List.of(sets);
    }

    /** Starts the node with the data that the disk has kept, and waits until it is ready. */
    public void start() throws Exception {
        List<String> all = new ArrayList<>(sets);
        all.add("data.dir=" + data);
        all.add("api.listen=" + api);
        all.add("http.listen=127.0.0.1:0");
        all.add("raft.listen=127.0.0.1:0");
        if (sets.stream().noneMatch(set -> set.startsWith("disk.reserve.bytes="))) {
            all.add("disk.reserve.bytes=0");
        }
        all.add("api.stop.grace.ms=0");
        life = new LifeDisk(disk, data.resolve("raft"));
        node =
                Node.start(
                        NodeConfig.load(Optional.empty(), Map.of(), all),
                        new NodeEnvironment(
                                life,
                                new Machinery(++boots),
                                Clock.SYSTEM,
                                new NettyChannelFactory()),
                        why -> {});
        api = node.apiAddress();
        Deadline.await("the node is ready", () -> node.notReadyReasons().isEmpty());
    }

    /** Returns the address for clients. */
    public HostPort api() {
        return api;
    }

    /**
     * Cuts the power during a disk operation of the node, which must be writing. The node has ended
     * when this returns.
     *
     * @param operations number of the disk operation, counted from now on; the next one is 1
     */
    void cutPowerAtWork(long operations, StopMode mode, PowerCut kind) throws Exception {
        disk.stopAt(disk.operations() + operations, mode);
        Deadline.await("the power is off", disk::isPowerOff);
        goDown(kind);
    }

    /** Cuts the power now. The node has ended when this returns. */
    void cutPower(PowerCut kind) throws Exception {
        disk.stopAt(disk.operations() + 1, StopMode.BEFORE);
        goDown(kind);
    }

    /**
     * Ends the node. Its connections close before its disk operations fail, because a machine
     * without power cannot report the failure.
     */
    private void goDown(PowerCut kind) throws Exception {
        Thread closing = new Thread(this::close, "power-cut");
        closing.start();
        Deadline.await("its API is gone", () -> !isReached());
        life.end();
        Deadline.join(closing);
        disk.powerCut(kind);
    }

    private boolean isReached() {
        try (Socket socket = new Socket(api.host(), api.port())) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    /** Stops the node in order, as SIGTERM does. */
    void stop() {
        node.stop();
        close();
    }

    @Override
    public void close() {
        if (node != null) {
            node.close();
            node = null;
        }
    }

    /**
     * Machine that has booted again after each power cut. Its lock always succeeds, because no
     * other process uses the disk.
     */
    private record Machinery(int boot) implements HostMachine {
        @Override
        public Closeable lock(Path directory) {
            return () -> {};
        }

        @Override
        public Optional<String> bootId() {
            return Optional.of("boot-" + boot);
        }
    }
}
