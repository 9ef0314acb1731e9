// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Member of a consumer group.
 *
 * @param clientId label that the member chose, or empty
 * @param address network address of the client
 * @param connected whether the member has an open stream. If not, its partitions stay reserved for
 *     a while
 */
public record GroupMember(String memberId, String clientId, String address, boolean connected) {}
