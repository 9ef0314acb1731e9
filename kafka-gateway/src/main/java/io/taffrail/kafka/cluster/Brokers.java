// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.Reconnection;
import io.taffrail.api.transport.SocketOptions;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Connections to the bootstrap brokers. All calls go to one of them while it works, so a client
 * sees its own changes. That broker forwards requests to leaders. Thread-safe.
 */
public final class Brokers implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_MS = 3_000;

    /** Shortest interval of pings that brokers accept, with a margin. */
    private static final int KEEP_ALIVE_S = 11;

    private static final int KEEP_ALIVE_TIMEOUT_S = 5;

    /** Fixed, because a stream that is not read holds this much. */
    private static final int WINDOW_BYTES = 2 << 20;

    /** Records have a connection of their own, so that they do not delay leases and commits. */
    record Broker(ManagedChannel calls, ManagedChannel records) {
        private boolean isConnected() {
            return calls.getState(false) == ConnectivityState.READY;
        }

        private Stream<ManagedChannel> channels() {
            return Stream.of(calls, records);
        }
    }

    private final List<Broker> all;
    private int current;

    public Brokers(List<HostPort> addresses, Optional<SslContext> tls, int maxMessageBytes) {
        this.all =
                addresses.stream()
                        .map(
                                address ->
                                        new Broker(
                                                open(address, tls, maxMessageBytes),
                                                open(address, tls, maxMessageBytes)))
                        .toList();
    }

    private static ManagedChannel open(
            HostPort address, Optional<SslContext> tls, int maxMessageBytes) {
        return SocketOptions.channel(address, tls)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .disableRetry() // only Kafka's client can decide whether a write may be repeated
                .userAgent("taffrail-kafka-gateway")
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(maxMessageBytes)
                .keepAliveTime(KEEP_ALIVE_S, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_S, TimeUnit.SECONDS)
                .build();
    }

    /** Opens the connections that are missing. Called about once a second. */
    public void connect() {
        all.stream()
                .flatMap(Broker::channels)
                .forEach(channel -> Reconnection.prepare(channel).getState(true));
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
