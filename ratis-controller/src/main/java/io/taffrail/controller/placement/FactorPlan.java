// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.controller.placement.BalancePlan.Assignment;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Assignments that change the number of replicas of a topic's partitions. Replicas that stay are
 * not moved. New ones are placed like those of new partitions.
 *
 * @param assignments changed assignments, by partition
 * @param addedReplicas number of replicas to copy
 */
public record FactorPlan(List<Assignment> assignments, int addedReplicas) {
    public FactorPlan {
        assignments = List.copyOf(assignments);
    }

    /**
     * Returns the plan for a topic.
     *
     * @param replicationFactor at least 1
     * @param atMost maximum number of partitions to change
     * @return the plan, or empty if too few brokers take new replicas
     */
    public static Optional<FactorPlan> of(
            MetadataImage image, TopicImage topic, int replicationFactor, int atMost) {
        ReplicaPlacer placer = new ReplicaPlacer(image);
        List<Assignment> assignments = new ArrayList<>();
        int added = 0;
        for (PartitionEntry partition : topic.partitions()) {
            List<Integer> target = new ArrayList<>(partition.target());
            if (target.size() == replicationFactor || assignments.size() == atMost) {
                continue;
            }
            while (target.size() > replicationFactor) {
                target.remove((Integer) placer.dispensable(partition, target));
            }
            while (target.size() < replicationFactor) {
                OptionalInt next = placer.next(target);
                if (next.isEmpty()) {
                    return Optional.empty();
                }
                target.add(next.getAsInt());
                added++;
            }
            assignments.add(new Assignment(partition.topicId(), partition.partition(), target));
        }
        assignments.replaceAll(each -> evenedOut(each, topic, placer));
        return Optional.of(new FactorPlan(assignments, added));
    }

    /**
     * Places the added replicas once more, because the last partitions may all have been on the
     * emptiest broker already.
     */
    private static Assignment evenedOut(
            Assignment planned, TopicImage topic, ReplicaPlacer placer) {
        List<Integer> target = new ArrayList<>(planned.brokerIds());
        int before = topic.partition(planned.partition()).orElseThrow().target().size();
        for (int i = before; i < target.size(); i++) {
            target.set(i, placer.reconsider(target, target.get(i)));
        }
        return new Assignment(planned.topicId(), planned.partition(), target);
    }
}
