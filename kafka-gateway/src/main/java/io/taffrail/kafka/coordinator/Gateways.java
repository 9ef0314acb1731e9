// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * All gateways of a cluster, which Kafka's clients see as its brokers. Each gateway serves every
 * partition, so their views of each other need not agree. Thread-safe.
 */
public final class Gateways {
    private static final int PROBE_TIMEOUT_MS = 2_000;

    /** Gateway, with its index in the list of all as its id. */
    public record Node(int id, HostPort address) {}

    private final List<Node> all;
    private final Node self;
    private final Set<Node> answering = ConcurrentHashMap.newKeySet();

    /** Creates the view of one gateway, whose address must be in the list. */
    public Gateways(List<HostPort> addresses, HostPort own) {
        this.all =
                IntStream.range(0, addresses.size())
                        .mapToObj(id -> new Node(id, addresses.get(id)))
                        .toList();
        this.self = all.get(addresses.indexOf(own));
        answering.add(self);
    }

    public Node self() {
        return self;
    }

    public List<Node> others() {
        return all.stream().filter(node -> !node.equals(self)).toList();
    }

    public List<Node> alive() {
        return all.stream().filter(answering::contains).toList();
    }

    /** Returns the living gateway that has this address. */
    public Optional<Node> at(String address) {
        return alive().stream().filter(node -> node.address.toString().equals(address)).findFirst();
    }

    /**
     * Returns the gateway that clients should use for a group or a partition. It changes only if a
     * gateway fails or returns.
     */
    public Node choose(String name, int number) {
        int first = Math.floorMod(name.hashCode() + number, all.size());
        return IntStream.range(first, first + all.size())
                .mapToObj(index -> all.get(index % all.size()))
                .filter(answering::contains)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Finds out whether another gateway runs, and blocks meanwhile. The kernel also accepts
     * connections for a process that hangs, so this waits until the other one closes the
     * connection.
     */
    public void probe(Node other) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(other.address.host(), other.address.port()),
                    PROBE_TIMEOUT_MS);
            socket.setSoTimeout(PROBE_TIMEOUT_MS);
            socket.shutdownOutput();
            var unused = socket.getInputStream().read();
            answering.add(other);
        } catch (IOException e) {
            answering.remove(other);
        }
    }
}
