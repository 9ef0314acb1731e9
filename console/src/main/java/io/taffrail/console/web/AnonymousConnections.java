// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;

/**
 * Limits the console's connections from visitors without a session. Above the limit, it closes the
 * oldest connection of the IP address that has the most. So slow visitors keep out neither users
 * nor other visitors. Thread-safe.
 */
public final class AnonymousConnections implements Connection.Listener {
    private static final int MOST = 250;

    private final Map<EndPoint, InetAddress> clients = new LinkedHashMap<>(); // the oldest first

    @Override
    public void onOpened(Connection connection) {
        if (connection.getEndPoint().getRemoteSocketAddress() instanceof InetSocketAddress peer) {
            add(connection, peer.getAddress());
        }
    }

    @Override
    public void onClosed(Connection connection) {
        remove(connection);
    }

    /**
     * Called for each request too, because a proxy uses a connection for one visitor after the
     * other.
     */
    void add(Connection connection, InetAddress client) {
        enter(socketOf(connection), client).ifPresent(EndPoint::close);
    }

    private synchronized Optional<EndPoint> enter(EndPoint socket, InetAddress client) {
        clients.remove(socket);
        if (socket.isOpen()) {
            clients.put(socket, client);
        }
        if (clients.size() <= MOST) {
            return Optional.empty();
        }
        Multiset<InetAddress> counts = HashMultiset.create(clients.values());
        EndPoint evicted =
                Collections.max(
                        clients.keySet(),
                        Comparator.comparingInt(each -> counts.count(clients.get(each))));
        clients.remove(evicted);
        return Optional.of(evicted);
    }

    synchronized void remove(Connection connection) {
        clients.remove(socketOf(connection));
    }

    /** Returns the end point below TLS. */
    static EndPoint socketOf(Connection connection) {
        return connection.getEndPoint() instanceof EndPoint.Wrapper tls
                ? tls.unwrap()
                : connection.getEndPoint();
    }
}
