// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.v1.ClusterHealth;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the partitions and replicas in a metadata image that are not healthy, such as leaderless
 * and under-replicated partitions and faulty replicas.
 */
public final class PartitionHealthCounts {
    private int partitions;
    private int leaderless;
    private int underMinIsr;
    private int underReplicated;
    private int reassigning;
    private int faultyReplicas;
    private int contradicted;

    private PartitionHealthCounts() {}

    /** Returns the health of the cluster. Walks over all partitions of the image. */
    public static ClusterHealth of(MetadataImage image) {
        PartitionHealthCounts figures = new PartitionHealthCounts();
        image.forEachPartition(figures::count);
        return ClusterHealth.newBuilder()
                .setTopicCount(image.topicIdsByName().size())
                .setPartitionCount(figures.partitions)
                .setLeaderlessPartitionCount(figures.leaderless)
                .setUnderMinIsrPartitionCount(figures.underMinIsr)
                .setUnderReplicatedPartitionCount(figures.underReplicated)
                .setReassigningPartitionCount(figures.reassigning)
                .setFaultyReplicaCount(figures.faultyReplicas)
                .setContradictedPartitionCount(figures.contradicted)
                .build();
    }

    /** Returns the number of replicas that are out of sync, by broker id. */
    public static Map<Integer, Integer> outOfSync(MetadataImage image) {
        Map<Integer, Integer> counts = new HashMap<>();
        image.forEachPartition(partition -> {
            for (ReplicaEntry replica : partition.replicas()) {
                if (partition.isOutOfSync(replica)) {
                    counts.merge(replica.brokerId(), 1, Integer::sum);
                }
            }
        });
        return counts;
    }

    private void count(PartitionEntry partition) {
        partitions++;
        leaderless += partition.leader().isEmpty() ? 1 : 0;
        underMinIsr += partition.isUnderMinIsr() ? 1 : 0;
        underReplicated += partition.isUnderReplicated() ? 1 : 0;
        reassigning += partition.moving() ? 1 : 0;
        for (ReplicaEntry replica : partition.replicas()) {
            faultyReplicas += replica.fault().mayLackRecords() ? 1 : 0;
        }
        contradicted += partition.isContradicted() ? 1 : 0;
    }
}
