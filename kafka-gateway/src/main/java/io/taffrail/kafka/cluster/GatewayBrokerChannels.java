// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.EventExecutor;
import io.taffrail.api.transport.ChannelReconnection;
import io.taffrail.api.transport.SocketOptions;
import io.taffrail.model.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Holds the gRPC channels from a separate Kafka gateway to its bootstrap brokers. All calls go to
 * one broker while it works, so a client sees its own changes. That broker forwards requests to the
 * leaders. Thread-safe.
 */
public final class GatewayBrokerChannels implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_MS = 3_000;

    /** Shortest interval of pings that brokers accept, with a margin. */
    private static final int KEEP_ALIVE_S = 11;

    private static final int KEEP_ALIVE_TIMEOUT_S = 5;

    /** Fixed, because a stream that is not read holds this much. */
    private static final int WINDOW_BYTES = 2 << 20;

    /**
     * Connections to one broker. Records have their own, so that they do not delay leases and
     * commits.
     *
     * @param records a connection on each thread of the clients, because a change of thread costs a
     *     tenth or more of the gateway's CPU time
     */
    record Broker(ManagedChannel calls, Map<Executor, ManagedChannel> records) {
        private boolean isConnected() {
            return calls.getState(false) == ConnectivityState.READY;
        }

        private Stream<ManagedChannel> channels() {
            return Stream.concat(Stream.of(calls), records.values().stream());
        }
    }

    private final List<Broker> all;
    private int current;

    /**
     * Creates the connections without opening them.
     *
     * @param threads event loops that get a connection for records. They must run until {@link
     *     #close}
     */
    public GatewayBrokerChannels(
            List<HostPort> addresses,
            Optional<SslContext> tls,
            int maxMessageBytes,
            Iterable<EventExecutor> threads) {
        this.all =
                addresses.stream()
                        .map(address ->
                                broker(() -> channel(address, tls, maxMessageBytes), threads))
                        .toList();
    }

    private static Broker broker(
            Supplier<NettyChannelBuilder> channels, Iterable<EventExecutor> threads) {
        Map<Executor, ManagedChannel> records = new HashMap<>();
        for (Executor thread : threads) {
            records.put(
                    thread,
                    channels.get()
                            .eventLoopGroup((EventLoop) thread)
                            .channelType(NioSocketChannel.class)
                            .build());
        }
        return new Broker(channels.get().build(), Map.copyOf(records));
    }

    private static NettyChannelBuilder channel(
            HostPort address, Optional<SslContext> tls, int maxMessageBytes) {
        return SocketOptions.channel(address, tls)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .disableRetry() // PartitionAppendQueue decides which writes to repeat
                .userAgent("taffrail-kafka-gateway")
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(maxMessageBytes)
                .keepAliveTime(KEEP_ALIVE_S, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** Opens the connections that are missing. Called about once a second. */
    public void connect() {
        all.stream()
                .flatMap(Broker::channels)
                .forEach(channel -> ChannelReconnection.prepare(channel).getState(true));
    }

    /** Returns the channel for the records of a thread's clients. It follows the broker in use. */
    public Channel recordsOn(Executor thread) {
        return new Channel() {
            @Override
            public <Q, R> ClientCall<Q, R> newCall(
                    MethodDescriptor<Q, R> method, CallOptions options) {
                return current().records().get(thread).newCall(method, options);
            }

            @Override
            public String authority() {
                return current().calls().authority();
            }
        };
    }

    /** Returns the broker in use, or the next one that is connected. */
    synchronized Broker current() {
        for (int i = 0; i < all.size(); i++) {
            int index = (current + i) % all.size();
            if (all.get(index).isConnected()) {
                current = index;
                break;
            }
        }
        return all.get(current);
    }

    /** Moves on to the next broker. Called when a call got no answer in time. */
    synchronized void avoid(Broker silent) {
        if (all.get(current).equals(silent)) {
            current = (current + 1) % all.size();
        }
    }

    @Override
    public void close() {
        all.stream().flatMap(Broker::channels).forEach(ManagedChannel::shutdownNow);
    }
}
