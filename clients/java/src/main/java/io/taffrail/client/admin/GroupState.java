// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/** State of a consumer group's assignment. */
public enum GroupState {
    /** A state that is newer than this client. */
    UNKNOWN,
    /** The group has no members. Its positions are kept. */
    EMPTY,
    /** Partitions are being moved, or are reserved for a disconnected member. */
    REBALANCING,
    /** Every partition has a connected owner, and none is being moved. */
    STABLE
}
