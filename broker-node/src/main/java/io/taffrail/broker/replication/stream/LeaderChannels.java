// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.Channel;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.model.cluster.BrokerEntry;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Connections to the leaders. */
@FunctionalInterface
public interface LeaderChannels {
    /**
     * Returns a channel, which may not be connected yet, or empty if the broker's address is
     * unknown.
     *
     * @param thread runs the caller's stream
     */
    Optional<Channel> find(int brokerId, ReplicationTrafficClass traffic, Executor thread);

    /** Returns channels to the addresses in the metadata. */
    static LeaderChannels of(ClusterView cluster, PeerChannels peers) {
        return (brokerId, traffic, thread) ->
                cluster.image()
                        .broker(brokerId)
                        .flatMap(BrokerEntry::apiAddress)
                        .map(address -> peers.channel(address, traffic.use(), thread));
    }
}
