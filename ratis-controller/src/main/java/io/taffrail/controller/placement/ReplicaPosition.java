// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

/**
 * Names one position in the planned replica list of a partition, such as the first, which is the
 * preferred leader.
 */
record ReplicaPosition(PlannedPartition slot, int position) {
    int holder() {
        return slot.brokerIds().get(position);
    }
}
