// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.api.v1.GroupSummary;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Brokers as Kafka's clients see them at one moment. Each serves every partition, so their views
 * need not agree.
 *
 * @param all also those that are known to be down, so that only their clients move
 * @param alive at least one of them
 */
public record Topology(List<Node> all, List<Node> alive, Node self) {
    /** Gateway or node. Its rack is null if it has none. */
    public record Node(int id, HostPort address, String rack) {}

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
                .filter(node -> node.address.toString().equals(group.getLeaseHolder()))
                .findFirst()
                .orElseGet(() -> choose(group.getGroupId(), 0));
    }
}
