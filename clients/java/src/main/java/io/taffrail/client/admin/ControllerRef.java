// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Identity of a member of the controllers' Raft group.
 *
 * @param directoryId UUID of its data directory, because a node with a new disk is a new member
 */
public record ControllerRef(int nodeId, String directoryId) {}
