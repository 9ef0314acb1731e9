// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.api.v1.GroupSummary;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Lists the brokers as Kafka's clients see them at one moment, and chooses among them the
 * controller and a group's coordinator. Each of them serves every partition, so their views need
 * not agree.
 *
 * @param all also those that are known to be down, so that only their clients move
 * @param alive at least one of them
 */
public record KafkaBrokerTopology(List<Node> all, List<Node> alive, Node self) {
    /**
     * Gateway or node.
     *
     * @param address address for the clients of this listener
     * @param rack null if it has none
     * @param allAddresses those of all its listeners, of which one names it in its leases
     */
    public record Node(int id, HostPort address, String rack, Set<String> allAddresses) {
        public Node(int id, HostPort address, String rack) {
            this(id, address, rack, Set.of(address.toString()));
        }

        public boolean holds(GroupSummary group) {
            return allAddresses.contains(group.getLeaseHolder());
        }
    }

    public Optional<Node> withId(int id) {
        return alive.stream().filter(node -> node.id == id).findFirst();
    }

    /** Returns the broker for requests that change the cluster. */
    public Node controller() {
        return withId(self.id).orElse(alive.get(0));
    }

    /** Returns the broker for a group, or for a partition whose leader clients cannot use. */
    public Node choose(String name, int number) {
        int first = Math.floorMod(name.hashCode() + number, all.size());
        return IntStream.range(first, first + all.size())
                .mapToObj(index -> all.get(index % all.size()))
                .filter(alive::contains)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the broker that has a group's lease, or else the one that should take it. It is a
     * known one, because any reader of the group can name a holder, and clients send their tokens
     * there.
     */
    public Node coordinatorOf(GroupSummary group) {
        return alive.stream()
                .filter(node -> node.holds(group))
                .findFirst()
                .orElseGet(() -> choose(group.getGroupId(), 0));
    }
}
