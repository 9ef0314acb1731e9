// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Tells a coordinator's decision how much memory it may use: the broker's limits for consumer
 * groups, and what the broker's other coordinators already occupy (G18).
 *
 * @param otherStoredBytes stored state of the other coordinators, and all positions that leaders
 *     are being asked for
 * @param otherMemberBytes members of the other coordinators
 * @param otherWriterBytes writers of the other coordinators, which are part of their stored state
 */
public record CoordinatorMemoryBudget(
        GroupLimits limits, long otherStoredBytes, long otherMemberBytes, long otherWriterBytes) {}
