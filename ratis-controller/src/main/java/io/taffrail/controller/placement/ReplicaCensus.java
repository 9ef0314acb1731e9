// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the partition replicas in a metadata image, on each broker and in the whole cluster.
 * Immutable.
 */
public final class ReplicaCensus {
    private final Map<Integer, Integer> byBroker = new TreeMap<>();
    private int inCluster;

    public ReplicaCensus(MetadataImage image) {
        image.forEachPartition(this::count);
    }

    private void count(PartitionEntry partition) {
        inCluster += partition.replicas().size() - partition.removing().size();
        partition
                .replicas()
                .forEach(replica -> byBroker.merge(replica.brokerId(), 1, Integer::sum));
    }

    /** Returns the number of all replicas. A replica that is being moved counts once. */
    public int inCluster() {
        return inCluster;
    }

    /** Returns the number of replicas on a broker, including those that arrive or leave. */
    public int on(int brokerId) {
        return byBroker.getOrDefault(brokerId, 0);
    }
}
