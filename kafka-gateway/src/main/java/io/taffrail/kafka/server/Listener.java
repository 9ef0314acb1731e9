// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import com.google.common.util.concurrent.RateLimiter;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.taffrail.kafka.memory.Memory;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Server socket, with its connections. Thread-safe. */
public final class Listener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final RateLimiter LOG_LINES = RateLimiter.create(0.1);
    private static final int DRAIN_S = 5;

    /**
     * Time for which a client waits for a starting broker, before it has to try again or elsewhere.
     */
    private static final int HOLD_MS = 5_000;

    private static final int LOOK_MS = 20;

    private final Set<Connection> served = ConcurrentHashMap.newKeySet();
    private final Memory memory;
    private final Optional<SslContext> tls;
    private final EventLoopGroup threads;
    private final ChannelGroup open;
    private final Semaphore connections;
    private volatile Function<Channel, Conversation> conversations; // null until it accepts
    private volatile BooleanSupplier isReady = () -> false;
    private Channel socket; // null until it is bound

    public Listener(Memory memory, Optional<SslContext> tls, EventLoopGroup threads) {
        this.memory = memory;
        this.tls = tls;
        this.threads = threads;
        this.open = new DefaultChannelGroup(threads.next(), /* stayClosed= */ true);
        this.connections = new Semaphore(memory.maxConnections());
    }

    /** Takes an address, and returns its port. Clients wait until {@link #accept} is called. */
    public synchronized int bind(InetSocketAddress address) throws IOException {
        ChannelFuture bound =
                new ServerBootstrap()
                        .group(threads)
                        .channel(NioServerSocketChannel.class)
                        .option(ChannelOption.AUTO_READ, false)
                        .childOption(ChannelOption.SO_KEEPALIVE, true)
                        // After a response has failed, writes without one may still be unread.
                        .childOption(ChannelOption.AUTO_CLOSE, false)
                        // Netty's default frees and allocates the memory of large responses all the
                        // time.
                        .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                new AdaptiveRecvByteBufAllocator(64, 2048, 64 << 10))
                        .childHandler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        admit(channel);
                                    }
                                })
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new BindException(
                    "cannot listen on %s:%d: %s"
                            .formatted(
                                    address.getHostString(),
                                    address.getPort(),
                                    address.isUnresolved()
                                            ? "the host is unknown"
                                            : bound.cause().getMessage()));
        }
        socket = bound.channel();
        open.add(socket);
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    /**
     * Begins to accept connections.
     *
     * @param ready returns whether requests may be read. An answer of "no leader" from a starting
     *     broker makes some idempotent producers drop a batch, and then fail for good
     */
    public synchronized void accept(
            Function<Channel, Conversation> factory, BooleanSupplier ready) {
        isReady = ready;
        conversations = factory;
        socket.config().setAutoRead(true);
    }

    /** Returns the used part of the limit of connections. */
    public double use() {
        return (double) connectionCount() / memory.maxConnections();
    }

    public int connectionCount() {
        return memory.maxConnections() - connections.availablePermits();
    }

    private void admit(Channel channel) {
        if (!connections.tryAcquire()) {
            var unused = channel.close();
            return;
        }
        open.add(channel);
        channel.config().setAutoRead(false);
        serveOnceReady(channel, HOLD_MS);
    }

    private void serveOnceReady(Channel channel, int patienceMs) {
        if (!channel.isOpen() || patienceMs <= 0) {
            if (channel.isOpen() && LOG_LINES.tryAcquire()) {
                LOG.warn(
                        "closed the connection of the Kafka client at {}, because this broker has not joined the cluster yet. Its /readyz says what it waits for",
                        channel.remoteAddress());
            }
            var unused = channel.close();
            connections.release();
        } else if (isReady.getAsBoolean()) {
            serve(channel);
        } else {
            var unused =
                    channel.eventLoop()
                            .schedule(
                                    () -> serveOnceReady(channel, patienceMs - LOOK_MS),
                                    LOOK_MS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private void serve(Channel channel) {
        tls.ifPresent(context -> channel.pipeline().addLast(context.newHandler(channel.alloc())));
        Connection connection = new Connection(channel, conversations.apply(channel), memory);
        served.add(connection);
        var unused =
                connection
                        .done()
                        .thenRun(
                                () -> {
                                    served.remove(connection);
                                    connections.release();
                                });
        channel.pipeline().addLast(connection);
        channel.config().setAutoRead(true);
    }

    public synchronized void stopAccepting() {
        socket.close().awaitUninterruptibly();
    }

    /** Closes the socket, and all connections after their writes. Blocks. */
    @Override
    public void close() {
        stopAccepting();
        served.forEach(Connection::drain);
        CompletableFuture.allOf(
                        served.stream().map(Connection::done).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, DRAIN_S, TimeUnit.SECONDS)
                .join();
        served.forEach(Connection::abort); // their calls must not outlive the threads
        open.close().awaitUninterruptibly();
    }
}
