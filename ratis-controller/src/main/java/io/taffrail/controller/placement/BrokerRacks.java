// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.MetadataImage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Maps brokers to their racks, and tells whether a move keeps a partition spread over the racks.
 * Brokers without a rack count as one rack. Immutable.
 */
final class BrokerRacks {
    private final Map<Integer, String> byBroker = new HashMap<>(); // looked up only, never iterated

    BrokerRacks(MetadataImage image) {
        image.brokers()
                .forEach(broker ->
                        broker.rack().ifPresent(rack -> byBroker.put(broker.brokerId(), rack)));
    }

    String of(int brokerId) {
        return byBroker.getOrDefault(brokerId, "");
    }

    /** Returns these brokers in one list for each rack. */
    Collection<List<Integer>> group(Collection<Integer> brokerIds) {
        return brokerIds.stream()
                .collect(Collectors.groupingBy(this::of, TreeMap::new, Collectors.toList()))
                .values();
    }

    /** Returns how many of {@code brokerIds} are in the rack of a broker. */
    int inRackOf(int brokerId, List<Integer> brokerIds) {
        String rack = of(brokerId);
        int count = 0;
        for (int other : brokerIds) {
            count += rack.equals(of(other)) ? 1 : 0;
        }
        return count;
    }

    /** Returns whether a partition is spread over racks at least as evenly after this move. */
    boolean allow(PlannedPartition slot, int from, int to) {
        return of(from).equals(of(to))
                || inRackOf(to, slot.brokerIds()) < inRackOf(from, slot.brokerIds());
    }
}
