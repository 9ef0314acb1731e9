// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;

/**
 * Port that lets one attempt to connect hang, as the old address of a pod does. Afterwards a server
 * can take the port. For one thread.
 */
public final class SilentPort implements AutoCloseable {
    private static final int DEADLINE_MS = 60_000;

    private final HostPort address;
    private final ServerSocket listener = new ServerSocket();
    private Optional<Socket> held = Optional.empty();

    public SilentPort(HostPort address) throws IOException {
        this.address = address;
        listener.setReuseAddress(true);
        listener.setSoTimeout(DEADLINE_MS);
        listener.bind(socketAddress());
    }

    public InetSocketAddress socketAddress() {
        return new InetSocketAddress(address.host(), address.port());
    }

    /** Waits for a connection, which stays open and gets no answer, and stops listening. */
    public void holdOneAndLeave() throws IOException {
        held = Optional.of(listener.accept());
        listener.close();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        if (held.isPresent()) {
            held.get().close();
        }
    }
}
