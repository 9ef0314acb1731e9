// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Proxy for one port of a node. It forwards bytes as {@link Links} allow. While the node is down it
 * refuses connections, as the node's own port would.
 */
final class Relay implements AutoCloseable {
    private final HostPort address;
    private final HostPort target;
    private final int node;
    private final Links links;
    private final Openers openers;
    private final Set<RelayedConnection> connections = ConcurrentHashMap.newKeySet();
    private ServerSocket server;
    private Thread acceptor;
    private Thread waiting;

    /** Source of the knowledge who opened a connection. */
    interface Openers {
        /** Returns the id of a node, or {@link Links#CLIENTS}. */
        int of(Socket accepted, long acceptedNanos);
    }

    /**
     * Creates a relay that does not listen yet.
     *
     * @param address address on which it listens
     * @param target the node's own port
     * @param node id of the node
     */
    Relay(HostPort address, HostPort target, int node, Links links, Openers openers) {
        this.address = address;
        this.target = target;
        this.node = node;
        this.links = links;
        this.openers = openers;
    }

    HostPort address() {
        return address;
    }

    /** Accepts connections as soon as the node's own port does. Returns at once. */
    synchronized void openWithNode() {
        if (waiting == null) {
            waiting = start(this::awaitNode, "relay-waits-" + address.port());
        }
    }

    private void awaitNode() {
        try {
            while (!isThere()) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
            open();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the node has ended again
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isThere() {
        try (Socket probe = new Socket(target.host(), target.port())) {
            return probe.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    /** Accepts connections, if it does not yet. */
    synchronized void open() throws IOException {
        if (server != null) {
            return;
        }
        ServerSocket socket = new ServerSocket();
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(address.host(), address.port()));
        server = socket;
        acceptor = start(() -> acceptAll(socket), "relay-" + address.port());
    }

    private void acceptAll(ServerSocket socket) {
        while (!socket.isClosed()) {
            try {
                accept(socket.accept());
            } catch (IOException e) {
                return; // closed
            }
        }
    }

    private void accept(Socket accepted) {
        long acceptedNanos = System.nanoTime();
        RelayedConnection connection =
                new RelayedConnection(
                        accepted, () -> openers.of(accepted, acceptedNanos), node, links);
        connections.add(connection);
        start(
                () -> {
                    try {
                        connection.run(target);
                    } finally {
                        connections.remove(connection);
                    }
                },
                "relayed-" + address.port());
    }

    /** Starts a daemon thread, because a blocked thread must not keep the test's JVM alive. */
    private static Thread start(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Refuses new connections. Existing ones continue. */
    synchronized void refuse() throws IOException {
        if (waiting != null) {
            waiting.interrupt();
            waiting = null;
        }
        if (server != null) {
            server.close();
            server = null;
            awaitEnd(acceptor); // the operating system listens as long as the thread is in accept()
        }
    }

    private static void awaitEnd(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Resets all connections. */
    void reset() {
        connections.forEach(RelayedConnection::reset);
    }

    /** Resets the connections that no node has opened. */
    void resetClients() {
        connections.stream()
                .filter(RelayedConnection::isOfClient)
                .forEach(RelayedConnection::reset);
    }

    @Override
    public void close() throws IOException {
        refuse();
        reset();
    }
}
