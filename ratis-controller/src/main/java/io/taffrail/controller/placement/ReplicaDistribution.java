// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the replicas, bytes, preferred leaders and heirs that each broker has, of one topic or of
 * all topics. A partition's first replica is its preferred leader. The second is its heir, which is
 * elected if that leader fails (P7). For one thread.
 */
final class ReplicaDistribution {
    private static final class Share {
        int replicas;
        int leaders;
        long bytes;
    }

    private static final Share NOTHING = new Share();

    // Both maps are looked up only, never iterated.
    private final Map<Integer, Share> shares = new HashMap<>();
    private final Map<Integer, Map<Integer, Integer>> heirsByLeader = new HashMap<>();

    void add(List<Integer> brokerIds, long bytes) {
        count(brokerIds, bytes, 1);
    }

    void subtract(List<Integer> brokerIds, long bytes) {
        count(brokerIds, bytes, -1);
    }

    private void count(List<Integer> brokerIds, long bytes, int sign) {
        for (int position = 0; position < brokerIds.size(); position++) {
            Share share = shares.computeIfAbsent(brokerIds.get(position), id -> new Share());
            share.replicas += sign;
            share.bytes += sign * bytes;
            share.leaders += position == PlannedPartition.LEADER ? sign : 0;
        }
        if (brokerIds.size() > PlannedPartition.HEIR) {
            heirsByLeader
                    .computeIfAbsent(brokerIds.get(PlannedPartition.LEADER), id -> new HashMap<>(2))
                    .merge(brokerIds.get(PlannedPartition.HEIR), sign, Integer::sum);
        }
    }

    int replicas(int brokerId) {
        return shares.getOrDefault(brokerId, NOTHING).replicas;
    }

    int leaders(int brokerId) {
        return shares.getOrDefault(brokerId, NOTHING).leaders;
    }

    long bytes(int brokerId) {
        return shares.getOrDefault(brokerId, NOTHING).bytes;
    }

    /** Returns the number of leaderships that {@code heir} gets if {@code leader} fails. */
    int inherits(int heir, int leader) {
        return heirsByLeader.getOrDefault(leader, Map.of()).getOrDefault(heir, 0);
    }
}
