// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.taffrail.api.transport.ChannelReconnection;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Connections to the brokers of the cluster. Each broker has one for each {@link Use}, so that
 * large transfers do not delay urgent messages. A connection is created when it is first needed.
 * Thread-safe.
 */
public final class PeerChannels implements AutoCloseable {
    /** Purpose of a connection. */
    public enum Use {
        /** Small requests and responses. */
        CONTROL,
        /** Clients' streams for partitions that another broker leads. */
        FORWARD,
        /** Replication of partitions that are in sync. */
        IN_SYNC,
        /** Replication of partitions that are catching up. */
        CATCH_UP
    }

    private record Key(HostPort address, Use use) {}

    private final ChannelFactory factory;
    private final Map<Key, ManagedChannel> channels =
            new TreeMap<>(
                    Comparator.comparing((Key key) -> key.address().toString())
                            .thenComparing(Key::use));
    private Map<HostPort, Long> brokerEpochs = Map.of();
    private boolean closed;

    public PeerChannels(ChannelFactory factory) {
        this.factory = factory;
    }

    /**
     * Returns the connection to a broker. If it is broken, it connects again at once, because
     * callers pause between their attempts.
     *
     * @throws IllegalStateException if the connections are closed
     */
    public ManagedChannel channel(HostPort address, Use use) {
        return ChannelReconnection.prepare(
                present(new Key(address, use), () -> factory.open(address)));
    }

    /** Does the same for calls whose listeners run on {@code thread}, which serves a new socket. */
    public ManagedChannel channel(HostPort address, Use use, Executor thread) {
        return ChannelReconnection.prepare(
                present(new Key(address, use), () -> factory.open(address, thread)));
    }

    /** Returns a deadline for a call on one of these connections. */
    public Deadline deadlineAfter(Duration time) {
        return factory.deadlineAfter(time);
    }

    private synchronized ManagedChannel present(Key key, Supplier<ManagedChannel> open) {
        if (closed) {
            throw new IllegalStateException("the connections to other brokers are closed");
        }
        return channels.computeIfAbsent(key, absent -> open.get());
    }

    /**
     * Closes the connections to addresses at which no broker is registered. Stops waiting for the
     * previous process of a broker that has registered again.
     */
    public void follow(MetadataImage image) {
        Map<HostPort, Long> registered = new HashMap<>();
        for (BrokerEntry broker : image.brokers()) {
            broker.apiAddress().ifPresent(address -> registered.put(address, broker.brokerEpoch()));
        }
        takeUnless(registered.keySet()).forEach(ManagedChannel::shutdownNow);
        registeredAgain(registered).forEach(ChannelReconnection::restart);
    }

    private synchronized List<ManagedChannel> registeredAgain(Map<HostPort, Long> registered) {
        List<ManagedChannel> again = new ArrayList<>();
        channels.forEach((key, channel) -> {
            Long before = brokerEpochs.get(key.address());
            if (before != null && !before.equals(registered.get(key.address()))) {
                again.add(channel);
            }
        });
        brokerEpochs = registered;
        return again;
    }

    private synchronized List<ManagedChannel> takeUnless(Set<HostPort> registered) {
        List<ManagedChannel> gone = new ArrayList<>();
        Iterator<Map.Entry<Key, ManagedChannel>> each = channels.entrySet().iterator();
        while (each.hasNext()) {
            Map.Entry<Key, ManagedChannel> entry = each.next();
            if (!registered.contains(entry.getKey().address())) {
                gone.add(entry.getValue());
                each.remove();
            }
        }
        return gone;
    }

    /** Closes all connections and ends their calls. May be called twice. */
    @Override
    public void close() {
        takeAll().forEach(ManagedChannel::shutdownNow);
    }

    private synchronized List<ManagedChannel> takeAll() {
        closed = true;
        List<ManagedChannel> all = new ArrayList<>(channels.values());
        channels.clear();
        return all;
    }
}
