// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.Channel;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.broker.transport.peer.PeerChannels.Use;
import io.taffrail.model.HostPort;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;

/**
 * Keeps the Fetch calls through which one client's stream reads from other brokers: one {@code
 * FetchLink} for each broker, started when it is needed. Not thread-safe: used only on its
 * executor.
 */
public final class FetchLinks {
    private final PeerChannels peers;
    private final Executor executor;
    private final Map<Integer, FetchLink> links = new TreeMap<>(); // by broker id
    private final LongAdder receivedBytes;

    FetchLinks(PeerChannels peers, Executor executor, LongAdder receivedBytes) {
        this.receivedBytes = receivedBytes;
        this.peers = peers;
        this.executor = executor;
    }

    /** Returns the link to a broker. Starts a new one if there is none or its call has ended. */
    public FetchLink to(int brokerId, HostPort address) {
        return links.compute(
                brokerId,
                (id, present) -> present == null || present.isOver() ? start(address) : present);
    }

    private FetchLink start(HostPort address) {
        Channel channel =
                new DetachedChannel(ForwardedCalls.marking(peers.channel(address, Use.FORWARD)));
        FetchLink link = new FetchLink(channel, executor, receivedBytes);
        link.start();
        return link;
    }

    /** Called twice a second. */
    public void onTick() {
        links.values().forEach(FetchLink::onTick);
    }

    /** Ends all links without notifying their slots, because the client's stream is over. */
    public void cancel() {
        links.values().forEach(FetchLink::cancel);
        links.clear();
    }
}
