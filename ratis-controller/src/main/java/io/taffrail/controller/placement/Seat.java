// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

/** Position in the assignment of a partition. */
record Seat(Slot slot, int position) {
    int holder() {
        return slot.brokerIds().get(position);
    }
}
