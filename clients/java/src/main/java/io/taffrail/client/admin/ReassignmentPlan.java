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
 */
public record ReassignmentPlan(List<PartitionReassignment> reassignments, int movedReplicaCount) {
    public ReassignmentPlan {
        reassignments = List.copyOf(reassignments);
    }
}
