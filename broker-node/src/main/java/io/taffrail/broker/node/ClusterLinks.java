// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.ClusterClock;
import io.taffrail.broker.node.config.ControllerAddress;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.state.metadata.ClusterState;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.broker.transport.stream.ReceiveBuffers;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.Map;
import java.util.TreeMap;

/**
 * Holds what ties a broker to its cluster: its copy of the metadata, its connections to the
 * controllers and other brokers, the forwarding of requests, and the cluster's clock.
 *
 * @param controllers connections to the controllers
 * @param cluster metadata in effect on this broker
 * @param peers connections to other registered brokers
 * @param forwarding forwards requests for partitions that another broker leads
 * @param received memory for the entries and tasks that other brokers send
 * @param clock system clock, corrected by those of the other brokers
 */
record ClusterLinks(
        ControllerChannels controllers,
        ClusterState cluster,
        PeerChannels peers,
        RequestForwarder forwarding,
        ReceiveBuffers received,
        ClusterClock clock)
        implements AutoCloseable {
    /** Creates the links. They connect to no other node yet. */
    static ClusterLinks in(BrokerContext setting) {
        NodeExecutors threads = setting.threads();
        ControllerChannels controllers =
                new ControllerChannels(addresses(setting), setting.environment().connections());
        ClusterState cluster = new ClusterState(threads.timer(), controllers::active);
        PeerChannels peers = new PeerChannels(setting.environment().connections());
        cluster.subscribe(peers::follow);
        ReceiveBuffers received =
                new ReceiveBuffers(setting.config().limits().memory().receiveBufferBytes());
        return new ClusterLinks(
                controllers,
                cluster,
                peers,
                new RequestForwarder(
                        peers,
                        cluster,
                        threads.timer(),
                        threads.workers(),
                        setting.clock(),
                        received),
                received,
                new ClusterClock(
                        setting.clock(),
                        () -> cluster.image().featureLevel() >= FeatureLevel.CLOCK_VOTES));
    }

    private static Map<Integer, HostPort> addresses(BrokerContext setting) {
        Map<Integer, HostPort> addresses = new TreeMap<>();
        for (ControllerAddress controller : setting.config().controllers()) {
            addresses.put(
                    controller.id(),
                    controller.id() == setting.brokerId()
                            ? reachable(setting.listen())
                            : controller.api());
        }
        return addresses;
    }

    /**
     * Returns an address at which this node reaches its own API server. If the server listens on
     * all addresses, this is the loopback address.
     */
    private static HostPort reachable(HostPort listen) {
        return switch (listen.host()) {
            case "0.0.0.0" -> new HostPort("127.0.0.1", listen.port());
            case "::" -> new HostPort("::1", listen.port());
            default -> listen;
        };
    }

    @Override
    public void close() {
        controllers.close();
        peers.close();
    }
}
