// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tells the coordinator the members and assignments of a group that the holder of a {@code
 * GroupLease} manages. The holder sends it with each renewal of the lease.
 *
 * @param memberCount number of members, also if there was no room for {@code members} (G18)
 */
public record LeaseReport(
        String protocol, boolean rebalancing, int memberCount, List<Reported> members) {
    /** Member that the holder keeps. */
    public record Reported(
            String id, String clientId, String address, boolean connected, List<Owned> owned) {}

    /** Partitions of one topic, which need not exist. */
    public record Owned(String topic, List<Integer> partitions) {}

    /** Returns the report that a new coordinator assumes until the next renewal. */
    static LeaseReport unknown(GroupLease lease) {
        return new LeaseReport(lease.protocol(), true, 0, List.of());
    }

    /**
     * Returns the topics that the members read, or empty if the report does not show them: during a
     * rebalance, without room for the members, or with assignments that only they understand.
     */
    public Optional<Set<String>> topics() {
        return Optional.of(ownedTopics()).filter(topics -> !rebalancing && !topics.isEmpty());
    }

    public Set<String> ownedTopics() {
        Set<String> topics = new TreeSet<>();
        members.forEach(member -> member.owned().forEach(owned -> topics.add(owned.topic())));
        return topics;
    }

    public LeaseReport withoutMembers() {
        return new LeaseReport(protocol, rebalancing, memberCount, List.of());
    }
}
