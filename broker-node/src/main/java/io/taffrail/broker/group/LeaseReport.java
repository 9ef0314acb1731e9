// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.List;

/**
 * View of a leased group that its holder sends with each renewal. No decision depends on it.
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

    LeaseReport withoutMembers() {
        return new LeaseReport(protocol, rebalancing, memberCount, List.of());
    }
}
