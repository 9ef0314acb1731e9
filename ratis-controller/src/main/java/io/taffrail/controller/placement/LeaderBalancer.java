// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.List;
import java.util.Set;

/**
 * Spreads the preferred leaders over the brokers, only by changing the order of replicas. It then
 * spreads the heirs of each leader: the second replicas, which are elected if it fails. Each topic
 * comes first, and the total is evened out as far as the topics stay even. Replicated decisions
 * depend on its exact results.
 *
 * @param brokers brokers that may give and take these roles
 */
record LeaderBalancer(ReplicaDistribution cluster, Set<Integer> brokers) {
    void run(List<PlannedPartition> slots) {
        List<PlannedPartition> replicated =
                slots.stream().filter(slot -> slot.brokerIds().size() > 1).toList();
        level(replicated, PlannedPartition.LEADER, ReplicaDistribution::leaders);
        PlannedPartition.grouped(replicated, PlannedPartition::leader)
                .forEach((leader, led) ->
                        level(led, PlannedPartition.HEIR, (load, id) -> load.inherits(id, leader)));
    }

    private interface Count {
        int of(ReplicaDistribution load, int brokerId);
    }

    private void level(List<PlannedPartition> slots, int position, Count count) {
        for (List<PlannedPartition> own :
                PlannedPartition.grouped(slots, PlannedPartition::topic).values()) {
            ReplicaDistribution topic = own.get(0).topic();
            HandoffChainSearch.level(
                    seats(own, position),
                    id -> count.of(topic, id),
                    LeaderBalancer::later,
                    (seat, id) -> brokers.contains(id));
        }
        HandoffChainSearch.level(
                seats(slots, position),
                id -> count.of(cluster, id),
                LeaderBalancer::later,
                (seat, id) -> brokers.contains(id) && hasFewerOfTopic(id, seat, count));
    }

    private List<ReplicaPosition> seats(List<PlannedPartition> slots, int position) {
        return slots.stream()
                .map(slot -> new ReplicaPosition(slot, position))
                .filter(seat -> brokers.contains(seat.holder()))
                .toList();
    }

    private static List<Integer> later(ReplicaPosition seat) {
        List<Integer> all = seat.slot().brokerIds();
        return all.subList(seat.position() + 1, all.size());
    }

    private static boolean hasFewerOfTopic(int brokerId, ReplicaPosition seat, Count count) {
        ReplicaDistribution topic = seat.slot().topic();
        return count.of(topic, brokerId) < count.of(topic, seat.holder());
    }
}
