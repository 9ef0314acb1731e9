// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

/** Position in the assignment of a partition. */
record ReplicaPosition(PlannedPartition slot, int position) {
    int holder() {
        return slot.brokerIds().get(position);
    }
}
