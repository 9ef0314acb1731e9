// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Memory that a decision must share with the rest of its broker (G18).
 *
 * @param otherStoredBytes stored state of the other coordinators, and all positions that leaders
 *     are being asked for
 * @param otherMemberBytes members of the other coordinators
 * @param otherWriterBytes writers of the other coordinators, which are part of their stored state
 */
public record CoordinatorMemoryBudget(
        GroupLimits limits, long otherStoredBytes, long otherMemberBytes, long otherWriterBytes) {}
