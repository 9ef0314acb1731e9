// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Summary of a consumer group.
 *
 * @param memberCount number of members, including those that are disconnected and may return
 * @param leaseHolder name of the program that has leased the group, or empty
 * @param leaseProtocol label of that program for the way in which the members cooperate, or empty
 */
public record GroupSummary(
        String groupId,
        GroupKind kind,
        GroupState state,
        int memberCount,
        String leaseHolder,
        String leaseProtocol) {}
