// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.taffrail.model.HostPort;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * Reserves the port on which the gRPC server will listen, if the system chooses it (port 0). The
 * port is held until the server starts, because the controller announces it seconds earlier, and
 * any other socket could get it meanwhile.
 */
public final class ApiPort implements Closeable {
    /** Does not listen, so that early callers are refused and try again. */
    private final Socket holder;

    private final HostPort address;

    private ApiPort(Socket holder, HostPort address) {
        this.holder = holder;
        this.address = address;
    }

    /** Replaces port 0 by a free port, and holds that. */
    public static ApiPort reserve(HostPort listen) throws IOException {
        Socket holder = new Socket();
        if (listen.port() != 0) {
            return new ApiPort(holder, listen);
        }
        try {
            holder.bind(new InetSocketAddress(listen.host(), 0));
            return new ApiPort(holder, listen.withPort(holder.getLocalPort()));
        } catch (IOException e) {
            holder.close();
            throw ApiServer.cannotListen(listen, e);
        }
    }

    public HostPort address() {
        return address;
    }

    /** Frees the port for the server. */
    @Override
    public void close() throws IOException {
        holder.close();
    }
}
