// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Leader of the controllers' Raft group.
 *
 * @param nodeId node id of the active controller
 * @param term Raft term in which it leads
 */
public record ActiveController(int nodeId, long term) {}
