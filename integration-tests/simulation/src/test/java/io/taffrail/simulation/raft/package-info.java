// SPDX-License-Identifier: Apache-2.0
/**
 * Log of the controllers in the simulation. It replaces Ratis, which runs its own threads. It is a
 * small Raft on virtual time, with elections, lost entries, snapshots and slow members.
 */
package io.taffrail.simulation.raft;
