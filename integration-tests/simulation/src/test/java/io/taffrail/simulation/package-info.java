// SPDX-License-Identifier: Apache-2.0
/**
 * Whole clusters on one thread and virtual time. The real controllers, brokers and services run on
 * a simulated disk, clock and network. Only Ratis is replaced, by a small Raft. The seed decides
 * everything: the same seed repeats the same run. Start with {@link
 * io.taffrail.simulation.SimCluster}; {@code docs/internals/testing.md} describes how to run it.
 */
package io.taffrail.simulation;
