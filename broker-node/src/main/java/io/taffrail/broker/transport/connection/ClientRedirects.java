// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.model.Clock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends a client that uses a stock gRPC channel to another broker (C3). Such a channel keeps its
 * connection until GOAWAY, and then tries its addresses from the first one on. It moves only if the
 * connection to this broker fails, so this filter closes the next connections from the client's IP
 * address. Thread-safe.
 */
public final class ClientRedirects extends ServerTransportFilter {
    /**
     * Connections that are closed for each client. The second one is for a client that the broker
     * at the other end of a broken link sends back. Other clients may share the address, and a
     * client may know no other broker, so there are no more.
     */
    private static final int REFUSALS = 2;

    private static final Duration REMEMBERED = Duration.ofSeconds(30);
    private static final int MAX_ADDRESSES = 10_000;
    private static final Attributes.Key<Runnable> KEY =
            Attributes.Key.create("io.taffrail.broker.redirect");

    private record Refusals(int left, long sinceNanos) {}

    private final Clock clock;
    private final TrustedProxies proxies;
    private final Map<SocketAddress, Channel> connections = new ConcurrentHashMap<>();
    private final Map<InetAddress, Refusals> refusals = new LinkedHashMap<>(); // the oldest first

    public ClientRedirects(Clock clock, TrustedProxies proxies) {
        this.proxies = proxies;
        this.clock = clock;
    }

    /**
     * Returns the action that redirects the client of a call. Run it before the call is ended.
     * Other calls on the connection continue. It does nothing if the server has no such filter.
     */
    public static Runnable of(ServerCall<?, ?> call) {
        Runnable redirect = call.getAttributes().get(KEY);
        return redirect == null ? () -> {} : redirect;
    }

    /** Returns the handler for the listening channel. It belongs before {@link ConnectionLimit}. */
    public ChannelHandler acceptor() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                Channel connection = (Channel) message;
                InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
                if (takeRefusal(client.getAddress())) {
                    connection.unsafe().closeForcibly(); // it is not registered yet
                    return;
                }
                connection.pipeline().addLast(new Registration(client));
                context.fireChannelRead(message);
            }
        };
    }

    /** Lists a connection once it has passed all limits. */
    private final class Registration extends ChannelInboundHandlerAdapter {
        private final SocketAddress client;

        Registration(SocketAddress client) {
            this.client = client;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            Channel connection = context.channel();
            connections.put(client, connection);
            connection.closeFuture().addListener(closed -> connections.remove(client, connection));
            context.pipeline().remove(this);
        }
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        SocketAddress client = attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return attributes.toBuilder().set(KEY, () -> redirect((InetSocketAddress) client)).build();
    }

    private void redirect(InetSocketAddress client) {
        if (proxies.contains(client.getAddress())) {
            return; // it chooses a broker for each call, and its other clients are not affected
        }
        Channel connection = connections.remove(client); // once for all its calls
        if (connection != null) {
            addRefusals(client.getAddress());
            var _ = connection.close(); // gRPC sends GOAWAY, and waits for the open calls
        }
    }

    private synchronized void addRefusals(InetAddress address) {
        forgetOld();
        Refusals before = refusals.remove(address);
        int left = REFUSALS + (before == null ? 0 : before.left());
        refusals.put(address, new Refusals(left, clock.nanoTime()));
    }

    private synchronized boolean takeRefusal(InetAddress address) {
        forgetOld();
        Refusals due = refusals.get(address);
        if (due == null || due.left() == 0) {
            return false;
        }
        refusals.put(address, new Refusals(due.left() - 1, due.sinceNanos()));
        return true;
    }

    private void forgetOld() {
        for (var oldest = refusals.values().iterator(); oldest.hasNext(); oldest.remove()) {
            long ageNanos = clock.nanoTime() - oldest.next().sinceNanos();
            if (ageNanos < REMEMBERED.toNanos() && refusals.size() < MAX_ADDRESSES) {
                return;
            }
        }
    }
}
