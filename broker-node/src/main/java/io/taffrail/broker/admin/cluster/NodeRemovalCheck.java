// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a node can be removed from the cluster for good. That is not safe while it holds
 * replicas, may get replicas of new topics, or is a controller.
 */
final class NodeRemovalCheck {
    private NodeRemovalCheck() {}

    /**
     * Returns the reason why a node must not be removed yet, or an empty text if it is safe.
     *
     * @param replicas number of replicas that the broker holds
     * @param controller whether the node votes as a controller
     */
    static String obstacle(BrokerEntry broker, int replicas, boolean controller) {
        List<String> reasons = new ArrayList<>();
        if (replicas > 0) {
            reasons.add("it holds " + replicas + (replicas == 1 ? " replica" : " replicas"));
        } else if (broker.active() && !broker.decommissioning()) {
            reasons.add("it may get replicas of new topics");
        }
        if (controller) {
            reasons.add("it is a controller");
        }
        return String.join(", and ", reasons);
    }

    /** Returns the number of replicas on each broker that holds any, by broker id. */
    static Map<Integer, Integer> replicas(MetadataImage image) {
        Map<Integer, Integer> counts = new HashMap<>();
        image.forEachPartition(partition ->
                partition
                        .replicas()
                        .forEach(each -> counts.merge(each.brokerId(), 1, Integer::sum)));
        return counts;
    }
}
