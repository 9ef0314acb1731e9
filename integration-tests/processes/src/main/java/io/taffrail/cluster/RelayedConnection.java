// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.OptionalInt;
import java.util.function.IntSupplier;

/** Connection through a {@link Relay}: two sockets, and a thread for each direction. */
final class RelayedConnection {
    private static final int PIECE_BYTES = 64 << 10;

    private final Socket accepted;
    private final Socket onward = new Socket();
    private final IntSupplier lookUpOpener;
    private final int node;
    private final Links links;
    private OptionalInt opener = OptionalInt.empty();
    private volatile boolean isRunning;
    private volatile Thread there;
    private volatile Thread back;

    /**
     * Creates a connection that forwards nothing yet.
     *
     * @param lookUpOpener called at most once, when a fault depends on who opened the connection
     * @param node id of the node at the far end
     */
    RelayedConnection(Socket accepted, IntSupplier lookUpOpener, int node, Links links) {
        this.accepted = accepted;
        this.lookUpOpener = lookUpOpener;
        this.node = node;
        this.links = links;
    }

    /** Forwards data until one side closes the connection or it is reset. */
    void run(HostPort target) {
        IntSupplier from = this::opener;
        IntSupplier to = () -> node;
        links.add(from);
        there = Thread.currentThread();
        isRunning = true;
        try {
            accepted.setTcpNoDelay(true);
            links.pass(from, to); // a blocked link also holds new connections
            onward.setTcpNoDelay(true);
            onward.connect(new InetSocketAddress(target.host(), target.port()));
            back = new Thread(() -> pump(onward, accepted, to, from), "relayed-back");
            back.setDaemon(true);
            back.start();
            pump(accepted, onward, from, to);
            back.join();
        } catch (IOException e) {
            reset();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // by a reset
        } finally {
            links.remove(from);
            close(accepted);
            close(onward);
        }
    }

    private void pump(Socket source, Socket sink, IntSupplier from, IntSupplier to) {
        try {
            InputStream in = source.getInputStream();
            byte[] piece = new byte[PIECE_BYTES];
            for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
                links.pass(from, to);
                links.count(length);
                sink.getOutputStream().write(piece, 0, length);
            }
            links.pass(from, to);
            sink.shutdownOutput();
        } catch (IOException e) {
            reset();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // by a reset
        }
    }

    private synchronized int opener() {
        if (opener.isEmpty()) {
            opener = OptionalInt.of(lookUpOpener.getAsInt());
        }
        return opener.getAsInt();
    }

    boolean isOfClient() {
        return isRunning && opener() == Links.CLIENTS;
    }

    /** Resets the connection on both sides at once, as a crash does. */
    void reset() {
        closeAtOnce(accepted);
        closeAtOnce(onward);
        interrupt(there);
        interrupt(back);
    }

    /** Stops a thread that may be waiting for a blocked link. */
    private static void interrupt(Thread thread) {
        if (thread != null && !thread.equals(Thread.currentThread())) {
            thread.interrupt();
        }
    }

    private static void closeAtOnce(Socket socket) {
        try {
            socket.setSoLinger(true, 0); // RST, not FIN
        } catch (IOException e) {
            // closed already
        }
        close(socket);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // the socket cannot be used anyway
        }
    }
}
