// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Source of free ports for servers whose port must be known before they start, or must stay the
 * same after a restart. The ports are below the range that systems use for outgoing connections, so
 * that no such connection takes one in the meantime. Each JVM has its own block of ports, because a
 * build runs several at once.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int BLOCKS = 40;
    private static final int BLOCK_PORTS = 500;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * Socket on the first port of this JVM's block. It tells other JVMs that the block is taken.
     */
    private static final ServerSocket CLAIM = claimBlock();

    /** Position in the block. */
    private static int lastIssued;

    private FreePorts() {}

    private static ServerSocket claimBlock() {
        int start = ThreadLocalRandom.current().nextInt(BLOCKS);
        for (int i = 0; i < BLOCKS; i++) {
            try {
                int port = FIRST + (start + i) % BLOCKS * BLOCK_PORTS;
                return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
            } catch (IOException e) {
                // Another JVM has this block.
            }
        }
        throw new EnvironmentFailure("all " + BLOCKS + " blocks of ports are taken");
    }

    /**
     * Returns an address on this machine on which no server listens. Returns each port only once,
     * until all ports of the block were used.
     */
    public static HostPort next() {
        return firstOf(1);
    }

    /** Like {@link #next}, but also sets aside the ports that follow: {@code count} in all. */
    public static synchronized HostPort firstOf(int count) {
        int inARow = 0;
        for (int i = 1; i < BLOCK_PORTS + count; i++) {
            if (++lastIssued == BLOCK_PORTS) {
                lastIssued = 1;
                inARow = 0;
            }
            int port = CLAIM.getLocalPort() + lastIssued;
            inARow = isFree(port) ? inARow + 1 : 0;
            if (inARow == count) {
                return new HostPort("127.0.0.1", port - count + 1);
            }
        }
        throw new EnvironmentFailure("too few ports are free above " + CLAIM.getLocalPort());
    }

    /**
     * Waits until the port of a server that was closed in this process is free. Java reports a
     * channel as closed earlier: a selector releases its port only in its next round.
     */
    public static void awaitFree(int port) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        while (!isFree(port)) {
            if (System.nanoTime() - deadline >= 0) {
                throw new EnvironmentFailure("port " + port + " is still in use");
            }
            Thread.sleep(1);
        }
    }

    /**
     * Tries a port without listening on it. A process that another thread starts inherits the
     * socket for a moment, and a listening one would keep the caller from the port.
     */
    private static boolean isFree(int port) {
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
