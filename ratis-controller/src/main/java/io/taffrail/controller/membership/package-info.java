// SPDX-License-Identifier: Apache-2.0
/**
 * This package manages the members of the controllers' group: how a new cluster is formed (P5), and
 * how members are added and removed. Pure rules make the decisions. {@link
 * io.taffrail.controller.membership.QuorumReconfiguration} is the part that Raft implements.
 */
package io.taffrail.controller.membership;
