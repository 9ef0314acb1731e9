// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.broker.transport.peer.PeerChannels.Use;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;

/**
 * Keeps the Produce calls through which one client's stream forwards its writes: one {@code
 * ProduceLink} for each leader, started when it is needed. Not thread-safe: used only on its
 * executor.
 */
public final class ProduceLinks {
    private final PeerChannels peers;
    private final Executor executor;
    private final LongAdder sentBytes;
    private final Map<Integer, ProduceLink> links = new TreeMap<>(); // by id of the leader

    ProduceLinks(PeerChannels peers, Executor executor, LongAdder sentBytes) {
        this.sentBytes = sentBytes;
        this.peers = peers;
        this.executor = executor;
    }

    /** Returns the link to a leader. Starts a new one if there is none or its call has ended. */
    public ProduceLink to(Elsewhere leader) {
        return links.compute(
                leader.leaderId(),
                (id, present) -> present == null || present.isOver() ? start(leader) : present);
    }

    private ProduceLink start(Elsewhere leader) {
        ProduceLink link =
                new ProduceLink(
                        new DetachedChannel(peers.channel(leader.leaderAddress(), Use.FORWARD)),
                        executor,
                        sentBytes);
        link.start();
        return link;
    }

    /** Ends all links without notifying their slots, because the client's stream is over. */
    public void cancel() {
        links.values().forEach(ProduceLink::cancel);
        links.clear();
    }
}
