// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Summary of a consumer group.
 *
 * @param memberCount number of members, including those that are disconnected and may return
 */
public record GroupSummary(String groupId, GroupKind kind, GroupState state, int memberCount) {}
