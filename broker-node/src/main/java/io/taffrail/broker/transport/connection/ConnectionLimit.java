// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.taffrail.api.transport.TrustedProxies;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Netty handler that closes new connections above a limit at once, so that neither file descriptors
 * nor memory run out. It belongs in the pipeline of a listening channel, before the handler that
 * accepts connections.
 */
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

    private final int maxConnections;
    private final int maxPerAddress;
    private final TrustedProxies proxies;
    private final Multiset<InetAddress> addresses = ConcurrentHashMultiset.create();
    private final AtomicInteger open = new AtomicInteger();

    /**
     * True since a connection was refused, until the next one is accepted. Used only on the
     * listening channel's event loop.
     */
    private boolean full;

    public ConnectionLimit(int maxConnections, int maxPerAddress, TrustedProxies proxies) {
        this.proxies = proxies;
        this.maxPerAddress = maxPerAddress;
        this.maxConnections = maxConnections;
    }

    /** Returns the number of open connections. Any thread may call it. */
    public int open() {
        return open.get();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        Channel connection = (Channel) message;
        if (open.get() >= maxConnections) {
            refuse(
                    connection,
                    maxConnections,
                    "api.max.connections and the limit of open files allow");
            return;
        }
        InetAddress address = ((InetSocketAddress) connection.remoteAddress()).getAddress();
        if (addresses.count(address) >= maxPerAddress && !proxies.contains(address)) {
            refuse(
                    connection,
                    maxPerAddress,
                    "api.max.address.connections allows. If that is a proxy, add it to api.trusted.proxies");
            return;
        }
        full = false;
        open.incrementAndGet();
        addresses.add(address);
        connection
                .closeFuture()
                .addListener(closed -> {
                    addresses.remove(address);
                    open.decrementAndGet();
                });
        context.fireChannelRead(message);
    }

    private void refuse(Channel connection, int limit, String source) {
        if (!full) { // one line for each time that the limit is reached, not for each attempt
            full = true;
            LOG.warn(
                    "refused a connection from {}: {} connections are open, as many as {}",
                    connection.remoteAddress(),
                    limit,
                    source);
        }
        connection.unsafe().closeForcibly(); // not registered yet: nothing else can close it
    }
}
