// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.HashMap;
import java.util.Map;

/**
 * Holds how many replicas a broker has, in all and in each data directory, and how many partitions
 * it leads. Counting them takes a walk over the whole metadata image.
 */
record BrokerReplicaCounts(
        int replicaCount, int leaderCount, Map<DirectoryId, Integer> byDirectory) {
    static BrokerReplicaCounts of(int brokerId, MetadataImage image) {
        Counter counter = new Counter();
        image.forEachPartition(partition -> {
            partition
                    .replicaOn(brokerId)
                    .ifPresent(replica -> counter.addReplica(replica.directoryId()));
            if (partition.isLedBy(brokerId)) {
                counter.leaders++;
            }
        });
        return new BrokerReplicaCounts(counter.replicas, counter.leaders, counter.byDirectory);
    }

    private static final class Counter {
        private final Map<DirectoryId, Integer> byDirectory = new HashMap<>();
        private int replicas;
        private int leaders;

        void addReplica(DirectoryId directory) {
            replicas++;
            byDirectory.merge(directory, 1, Integer::sum);
        }
    }
}
