// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.function.Predicate;

/**
 * Holds the assignments that spread the replicas, bytes, preferred leaders and heirs of each topic,
 * and of all topics together, over the brokers. An heir is a partition's second replica, which is
 * elected if the preferred leader fails. Racks and free disk space come before an even spread.
 *
 * @param assignments changed assignments, by topic name and partition
 * @param movedReplicas number of replicas to copy
 * @param brokers bytes of each broker, by id; empty without sizes
 * @param warnings what the plan did not know or could not do, as text for people
 */
public record BalancePlan(
        List<Assignment> assignments,
        int movedReplicas,
        List<BrokerBytes> brokers,
        List<String> warnings) {
    /** New assignment of a partition, the preferred leader first. */
    public record Assignment(TopicId topicId, int partition, List<Integer> brokerIds) {
        public Assignment {
            brokerIds = List.copyOf(brokerIds);
        }
    }

    /** Size of a broker's replicas before and after the plan, and of those that it copies. */
    public record BrokerBytes(int brokerId, long before, long after, long copied) {}

    public BalancePlan {
        assignments = List.copyOf(assignments);
        brokers = List.copyOf(brokers);
        warnings = List.copyOf(warnings);
    }

    /**
     * Returns a plan.
     *
     * @param mayChange returns whether a partition may get a new assignment. The other partitions
     *     still count as replicas and leaders, but not as bytes. Partitions that are being moved
     *     never change
     * @param atMost maximum number of partitions to change
     */
    public static BalancePlan of(
            MetadataImage image,
            MeasuredSizes sizes,
            Predicate<PartitionEntry> mayChange,
            int atMost) {
        return new BalancePlanner(image, sizes).plan(mayChange, atMost);
    }
}
