// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.controller.placement.BalancePlan.Assignment;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Holds the new assignments that change the replication factor of a topic's partitions. Replicas
 * that stay are not moved. New ones are placed like those of new partitions, and by size where that
 * is known. Partitions that get replicas may get another preferred leader.
 *
 * @param assignments changed assignments, by partition
 * @param addedReplicas number of replicas to copy
 */
public record ReplicationFactorPlan(List<Assignment> assignments, int addedReplicas) {
    public ReplicationFactorPlan {
        assignments = List.copyOf(assignments);
    }

    /**
     * Returns the plan for a topic.
     *
     * @param replicationFactor at least 1
     * @param atMost maximum number of partitions to change
     * @return the plan, or empty if too few brokers take new replicas and have room for them
     */
    public static Optional<ReplicationFactorPlan> of(
            MetadataImage image,
            MeasuredSizes sizes,
            TopicImage topic,
            int replicationFactor,
            int atMost) {
        List<PartitionEntry> partitions =
                topic.partitions().stream()
                        .filter(each -> each.target().size() != replicationFactor)
                        .limit(atMost)
                        .toList();
        return of(image, sizes, topic.topic().topicId(), partitions, replicationFactor);
    }

    /** Returns the plan for some partitions of a topic. */
    public static Optional<ReplicationFactorPlan> of(
            MetadataImage image,
            MeasuredSizes sizes,
            TopicId topicId,
            List<PartitionEntry> partitions,
            int replicationFactor) {
        return new TopicPlacer(image, sizes)
                .resize(topicId, partitions, replicationFactor)
                .map(targets -> withTargets(partitions, targets));
    }

    private static ReplicationFactorPlan withTargets(
            List<PartitionEntry> partitions, List<List<Integer>> targets) {
        List<Assignment> assignments = new ArrayList<>();
        int added = 0;
        for (int i = 0; i < partitions.size(); i++) {
            PartitionEntry partition = partitions.get(i);
            assignments.add(
                    new Assignment(partition.topicId(), partition.partition(), targets.get(i)));
            added += Math.max(0, targets.get(i).size() - partition.target().size());
        }
        return new ReplicationFactorPlan(assignments, added);
    }
}
