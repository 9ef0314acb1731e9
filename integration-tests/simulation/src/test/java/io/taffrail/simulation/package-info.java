// SPDX-License-Identifier: Apache-2.0
/**
 * These tests run whole clusters on one thread and virtual time. The real controllers, brokers and
 * services run on a simulated disk, clock and network. Only Ratis is replaced, by a small Raft. The
 * seed decides everything: the same seed repeats the same run. Start with {@link
 * io.taffrail.simulation.SimCluster}; {@code docs/internals/testing.md} describes how to run it.
 *
 * <p>This package has the cluster and the checks of its logs. Each feature has its simulated
 * clients and invariants in a subpackage: {@code groups}, {@code queues}, {@code transactions},
 * {@code tiers} and {@code backups}. {@code faults} disturbs a cluster, {@code planted} puts bugs
 * into it, and {@code age} lets it grow old. {@code network} and {@code raft} replace TCP and
 * Ratis.
 */
package io.taffrail.simulation;
