// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Node of a cluster of processes, with its relays if the cluster has them. */
public final class ClusterNode implements AutoCloseable {
    private final int id;
    private final NodeProcess process;
    private final HostPort api;
    private final List<Relay> relays;
    private boolean paused;
    private volatile boolean awaited;

    ClusterNode(int id, NodeProcess process, HostPort api, List<Relay> relays) {
        this.id = id;
        this.process = process;
        this.api = api;
        this.relays = List.copyOf(relays);
    }

    public int id() {
        return id;
    }

    /** Returns the address for clients and other nodes. */
    public HostPort api() {
        return api;
    }

    public Path data() {
        return process.data();
    }

    public long pid() {
        return process.pid();
    }

    /** Returns whether the process exists, also if it is paused. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the process, for its log and its metrics. */
    public NodeProcess process() {
        return process;
    }

    /** Starts the node for the first time or again, without waiting until it is ready. */
    public void launch() throws IOException {
        process.launch();
        relays.forEach(Relay::openWithNode);
    }

    /** Waits until the node reports that it is ready. */
    public void awaitReady() throws IOException {
        awaited = true;
        try {
            process.awaitReady();
        } finally {
            awaited = false;
        }
    }

    /** Returns whether a test is waiting until the node is ready. For any thread. */
    public boolean isStarting() {
        return awaited;
    }

    /** Starts the node and waits until it is ready. */
    public void start() throws IOException {
        launch();
        awaitReady();
    }

    /** Kills the node with SIGKILL, and returns when the process has ended. */
    public void kill() throws IOException {
        refuse(); // first, because a client that loses its connection looks at once whether the
        // node still listens
        process.kill();
        paused = false;
    }

    /** Stops the node with SIGTERM, and returns its exit code. */
    public int terminate() throws IOException {
        int code = process.terminate();
        refuse();
        return code;
    }

    /** Deletes everything that the node has stored. The node must not be running. */
    public void loseDisk() throws IOException {
        try (Stream<Path> files = Files.walk(data())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                if (!file.equals(data())) { // it may be a mount point
                    Files.delete(file);
                }
            }
        }
    }

    private void refuse() throws IOException {
        for (Relay relay : relays) {
            relay.refuse();
        }
    }

    /** Resets the connections of all clients. Data that a blocked link holds for them is lost. */
    public void resetClients() {
        relays.forEach(Relay::resetClients);
    }

    /** Lets clients reach the node at a further address, until the result is closed. */
    public AutoCloseable alsoAt(HostPort address) throws IOException {
        return alsoAt(address, new Links());
    }

    /** Does the same with links that the caller controls. */
    public Closeable alsoAt(HostPort address, Links links) throws IOException {
        Relay relay =
                new Relay(address, process.api(), id, links, (socket, nanos) -> Links.CLIENTS);
        relay.open();
        return relay::close;
    }

    /** Stops the process with SIGSTOP until {@link #resume}. */
    public void pause() throws IOException {
        process.signal("STOP");
        paused = true;
    }

    /** Continues the process with SIGCONT if it is paused. */
    public void resume() throws IOException {
        if (paused) {
            process.signal("CONT");
            paused = false;
        }
    }

    /** Returns whether the operating system reports the process as stopped by a signal. */
    public boolean isStopped() throws IOException {
        String status = Files.readString(Path.of("/proc", Long.toString(pid()), "stat"));
        return status.charAt(status.lastIndexOf(')') + 2) == 'T';
    }

    @Override
    public void close() throws IOException {
        process.close();
        for (Relay relay : relays) {
            relay.close();
        }
    }
}
