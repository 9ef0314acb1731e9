// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/**
 * Address that does not answer connection attempts, like a machine that is switched off. It is a
 * socket whose queue of connections is full.
 */
final class SilentAddress implements AutoCloseable {
    private static final int PATIENCE_MS = 300;

    private final ServerSocket listening;
    private final List<Socket> queued = new ArrayList<>();

    SilentAddress() throws IOException {
        listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        boolean full = false;
        while (!full) {
            Socket next = new Socket();
            queued.add(next);
            try {
                next.connect(listening.getLocalSocketAddress(), PATIENCE_MS);
            } catch (SocketTimeoutException e) {
                full = true;
            }
        }
    }

    @Override
    public String toString() {
        return "127.0.0.1:" + listening.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        for (Socket each : queued) {
            each.close();
        }
        listening.close();
    }
}
