// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Source of free ports for servers whose port must be known before they start, or must stay the
 * same after a restart. The ports are below the range that systems use for outgoing connections, so
 * that no such connection takes one in the meantime.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int LAST = 32_000;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(FIRST, LAST));

    private FreePorts() {}

    /**
     * Returns an address on this machine on which no server listens. Returns each port only once,
     * until all ports were used.
     */
    public static HostPort next() {
        for (int i = FIRST; i < LAST; i++) {
            int port = NEXT.getAndUpdate(each -> each + 1 < LAST ? each + 1 : FIRST);
            if (isFree(port)) {
                return new HostPort("127.0.0.1", port);
            }
        }
        throw new IllegalStateException("no port is free from " + FIRST + " to " + LAST);
    }

    /**
     * Waits until the port of a server that was closed in this process is free. Java reports a
     * channel as closed earlier: a selector releases its port only in its next round.
     */
    public static void awaitFree(int port) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        while (!isFree(port)) {
            if (System.nanoTime() - deadline >= 0) {
                throw new IllegalStateException("port " + port + " is still in use");
            }
            Thread.sleep(1);
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
