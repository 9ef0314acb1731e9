// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology.Node;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Shows Kafka's clients the gateways as their brokers, when gateways run as processes of their own,
 * and probes which of them are alive. The broker id of each is its index in their list.
 * Thread-safe.
 */
public final class StandaloneGatewayPeers implements GatewayPeers {
    private static final int PROBE_TIMEOUT_MS = 2_000;

    private final List<Node> all;
    private final Node self;
    private final Set<Node> answering = ConcurrentHashMap.newKeySet();

    /** Creates the view of one gateway, whose address must be in the list. */
    public StandaloneGatewayPeers(List<HostPort> addresses, HostPort own) {
        this.all =
                IntStream.range(0, addresses.size())
                        .mapToObj(id -> new Node(id, addresses.get(id), null))
                        .toList();
        this.self = all.get(addresses.indexOf(own));
        answering.add(self);
    }

    @Override
    public Node self() {
        return self;
    }

    public List<Node> others() {
        return all.stream().filter(node -> !node.equals(self)).toList();
    }

    @Override
    public KafkaBrokerTopology topology(WatchTopicsResponse cluster) {
        List<Node> alive = all.stream().filter(answering::contains).toList();
        return new KafkaBrokerTopology(all, alive.isEmpty() ? List.of(self) : alive, self);
    }

    @Override
    public boolean areBrokers() {
        return false;
    }

    /** Sends clients to the other gateways from now on. Returns whether one of them runs. */
    public boolean leave() {
        answering.remove(self);
        return !answering.isEmpty();
    }

    /**
     * Finds out whether another gateway runs, and blocks meanwhile. The kernel also accepts
     * connections for a process that hangs, so this waits until the other one closes the
     * connection.
     */
    public void probe(Node other) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(other.address().host(), other.address().port()),
                    PROBE_TIMEOUT_MS);
            socket.setSoTimeout(PROBE_TIMEOUT_MS);
            socket.shutdownOutput();
            var _ = socket.getInputStream().read();
            answering.add(other);
        } catch (IOException e) {
            answering.remove(other);
        }
    }
}
