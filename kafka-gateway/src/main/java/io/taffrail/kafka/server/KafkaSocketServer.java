// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import com.google.common.util.concurrent.RateLimiter;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.taffrail.kafka.memory.GatewayMemoryPlan;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on the Kafka gateway's addresses, accepts connections up to a limit, and closes them
 * after their writes when the gateway stops. Thread-safe.
 */
public final class KafkaSocketServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaSocketServer.class);
    private static final RateLimiter LOG_LINES = RateLimiter.create(0.1);
    private static final int DRAIN_S = 5;

    /**
     * Time for which a client waits for a starting broker, before it has to try again or elsewhere.
     */
    private static final int HOLD_MS = 5_000;

    private static final int LOOK_MS = 20;

    private final Set<KafkaConnection> served = ConcurrentHashMap.newKeySet();
    private final GatewayMemoryPlan memory;
    private final int maxConnections;
    private final FailedSignIns failedSignIns;
    private final EventLoopGroup threads;
    private final ChannelGroup open;
    private final Semaphore connections;
    private final List<Channel> sockets = new ArrayList<>(); // guarded by this
    private volatile BooleanSupplier isReady = () -> false;

    public KafkaSocketServer(
            GatewayMemoryPlan memory,
            int maxConnections,
            FailedSignIns failedSignIns,
            EventLoopGroup threads) {
        this.maxConnections = maxConnections;
        this.memory = memory;
        this.failedSignIns = failedSignIns;
        this.threads = threads;
        this.open = new DefaultChannelGroup(threads.next(), /* stayClosed= */ true);
        this.connections = new Semaphore(maxConnections);
    }

    /**
     * Takes an address, and returns its port. Clients wait until {@link #accept} is called.
     *
     * @param conversations returns the conversation of a channel, which has its TLS handler by then
     */
    public synchronized int bind(
            InetSocketAddress address,
            KafkaListenerSecurity entrance,
            Function<Channel, KafkaRequestProcessor> conversations)
            throws IOException {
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
                        .childHandler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        channel.config()
                                                .setRecvByteBufAllocator(
                                                        new SocketReadSizer(channel));
                                        admit(
                                                channel,
                                                () -> choose(channel, entrance, conversations));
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
        Channel socket = bound.channel();
        sockets.add(socket);
        open.add(socket);
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    /**
     * Begins to accept connections.
     *
     * @param ready returns whether requests may be read. An answer of "no leader" from a starting
     *     broker makes some idempotent producers drop a batch, and then fail for good
     */
    public synchronized void accept(BooleanSupplier ready) {
        isReady = ready;
        sockets.forEach(socket -> socket.config().setAutoRead(true));
    }

    /** Returns the used part of the limit of connections. */
    public double use() {
        return (double) connectionCount() / maxConnections;
    }

    public int connectionCount() {
        return maxConnections - connections.availablePermits();
    }

    private void admit(Channel channel, Runnable serve) {
        if (!connections.tryAcquire()) {
            if (LOG_LINES.tryAcquire()) {
                LOG.warn(
                        "closed the connection of the Kafka client at {}, because all {} connections are in use. Let programs share their clients, or raise the heap and the limit of open files",
                        channel.remoteAddress(),
                        maxConnections);
            }
            var _ = channel.close();
            return;
        }
        open.add(channel);
        channel.config().setAutoRead(false);
        long waitMs =
                failedSignIns.takeTurnMs(
                        ((InetSocketAddress) channel.remoteAddress()).getAddress());
        if (waitMs == 0) {
            serveOnceReady(channel, serve, HOLD_MS);
            return;
        }
        if (LOG_LINES.tryAcquire()) {
            LOG.warn(
                    "new connections from {} wait, because many sign-ins from there have failed",
                    channel.remoteAddress());
        }
        Runnable next =
                waitMs < FailedSignIns.LONGEST_WAIT_MS
                        ? () -> serveOnceReady(channel, serve, HOLD_MS)
                        : () -> dismiss(channel);
        var _ = channel.eventLoop().schedule(next, waitMs, TimeUnit.MILLISECONDS);
    }

    private void dismiss(Channel channel) {
        var _ = channel.close();
        connections.release();
    }

    private void serveOnceReady(Channel channel, Runnable serve, int patienceMs) {
        if (!channel.isOpen() || patienceMs <= 0) {
            if (channel.isOpen() && LOG_LINES.tryAcquire()) {
                LOG.warn(
                        "closed the connection of the Kafka client at {}, because this broker has not joined the cluster yet. Its /readyz says what it waits for",
                        channel.remoteAddress());
            }
            dismiss(channel);
        } else if (isReady.getAsBoolean()) {
            serve.run();
            channel.config().setAutoRead(true);
        } else {
            var _ =
                    channel.eventLoop()
                            .schedule(
                                    () -> serveOnceReady(channel, serve, patienceMs - LOOK_MS),
                                    LOOK_MS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private void choose(
            Channel channel,
            KafkaListenerSecurity entrance,
            Function<Channel, KafkaRequestProcessor> conversations) {
        Consumer<Boolean> serve =
                hasTls -> {
                    if (hasTls) {
                        channel.pipeline()
                                .addLast(entrance.tls().orElseThrow().newHandler(channel.alloc()));
                    }
                    serve(
                            channel,
                            new KafkaConnection(
                                    channel,
                                    conversations.apply(channel),
                                    memory,
                                    entrance.setting()));
                };
        if (entrance.isMixed()) {
            channel.pipeline().addLast(new KafkaTlsDetector(serve, connections::release));
        } else {
            serve.accept(entrance.tls().isPresent());
        }
    }

    private void serve(Channel channel, KafkaConnection connection) {
        served.add(connection);
        var _ =
                connection
                        .done()
                        .thenRun(() -> {
                            served.remove(connection);
                            connections.release();
                        });
        channel.pipeline().addLast(connection);
    }

    public synchronized void stopAccepting() {
        sockets.forEach(socket -> socket.close().awaitUninterruptibly());
    }

    /** Closes the sockets, and all connections after their writes. Blocks. */
    @Override
    public void close() {
        stopAccepting();
        served.forEach(KafkaConnection::drain);
        CompletableFuture.allOf(
                        served.stream()
                                .map(KafkaConnection::done)
                                .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, DRAIN_S, TimeUnit.SECONDS)
                .join();
        served.forEach(KafkaConnection::abort); // their calls must not outlive the threads
        open.close().awaitUninterruptibly();
    }
}
