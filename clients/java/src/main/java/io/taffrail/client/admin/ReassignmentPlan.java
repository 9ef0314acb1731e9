// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Proposed moves of replicas, which have not started.
 *
 * @param reassignments moves to pass to {@link io.taffrail.client.Admin#reassignPartitions},
 *     ordered by topic and partition; empty if no move would improve anything
 * @param movedReplicaCount number of replicas that the moves would copy. The other changes only
 *     remove replicas or choose another preferred leader.
 * @param brokers bytes of each broker, ordered by id. Empty for a change of the replication factor.
 * @param warnings what the plan did not know or could not do, as text for people
 */
public record ReassignmentPlan(
        List<PartitionReassignment> reassignments,
        int movedReplicaCount,
        List<BrokerBytes> brokers,
        List<String> warnings) {
    /**
     * Effect of a plan on one broker. Each replica counts with the size of its leader's local log.
     *
     * @param brokerId the broker's id
     * @param beforeBytes size of its replicas without the plan
     * @param afterBytes size of its replicas after the plan
     * @param incomingBytes size of the replicas that it would copy
     */
    public record BrokerBytes(
            int brokerId, long beforeBytes, long afterBytes, long incomingBytes) {}

    public ReassignmentPlan {
        reassignments = List.copyOf(reassignments);
        brokers = List.copyOf(brokers);
        warnings = List.copyOf(warnings);
    }
}
