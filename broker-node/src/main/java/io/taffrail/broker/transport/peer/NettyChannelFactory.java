// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import io.grpc.ManagedChannel;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.SocketOptions;
import io.taffrail.api.transport.UnsentCalls;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLSession;

/** Factory of connections over the network. */
public final class NettyChannelFactory implements ChannelFactory {
    /** Maximum size of an entry, and of the fields around it. Senders have smaller limits. */
    private static final int MAX_MESSAGE_BYTES = 257 << 20;

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** Time between pings. Servers forbid more than one every 10 s. */
    private static final Duration PING_INTERVAL = Duration.ofSeconds(12);

    private static final Duration PING_TIMEOUT = Duration.ofSeconds(5);

    private final Optional<SslContext> tls;
    private final BiConsumer<Channel, SSLSession> onHandshake;

    /** Creates a factory of connections in plaintext. */
    public NettyChannelFactory() {
        tls = Optional.empty();
        onHandshake = (channel, session) -> {};
    }

    /**
     * Creates a factory of connections with TLS.
     *
     * @param onHandshake receives each new connection, and may close it later; must not block
     */
    public NettyChannelFactory(SslContext tls, BiConsumer<Channel, SSLSession> onHandshake) {
        this.tls = Optional.of(tls);
        this.onHandshake = onHandshake;
    }

    @Override
    public ManagedChannel open(HostPort address) {
        return builder(address).build();
    }

    @Override
    public ManagedChannel open(HostPort address, Executor thread) {
        return thread instanceof EventLoop loop
                ? builder(address).eventLoopGroup(loop).channelType(NioSocketChannel.class).build()
                : open(address);
    }

    private NettyChannelBuilder builder(HostPort address) {
        NettyChannelBuilder channel = SocketOptions.channel(address, tls);
        tls.ifPresent(context ->
                InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                        channel, () -> new HandshakeReportingTls(context, onHandshake)));
        return channel.intercept(new UnsentCalls())
                .disableRetry() // P14: gRPC must not repeat a lost write on its own
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
                .keepAliveTime(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(PING_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveWithoutCalls(true);
    }
}
