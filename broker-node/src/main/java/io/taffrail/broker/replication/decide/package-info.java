// SPDX-License-Identifier: Apache-2.0
/**
 * This package makes the decisions of leaders ({@code LeaderState}) and followers ({@code
 * FollowerState}): where the high watermark is, and which replicas should join or leave the in-sync
 * replicas (ISR). It is pure. {@code replication.leader} and {@code replication} carry out what it
 * decides.
 *
 * <p>A leader counts the maximal ISR, which is the ISR and the replicas that a pending proposal
 * would add (I3, I7). {@code IsrProposalSender} sends proposals to the controller. Only the
 * metadata answers them, and until then the members of a proposal count (P9).
 */
package io.taffrail.broker.replication.decide;
