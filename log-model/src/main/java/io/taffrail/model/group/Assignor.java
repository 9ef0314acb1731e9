// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

/** Strategy for assigning partitions to members. */
public enum Assignor {
    /** Balances the number of partitions. */
    UNIFORM,
    /** Gives partitions with the same number to the same member. */
    RANGE
}
