// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the faults of nodes, disks and the network that {@code SimNemesis} causes in a
 * simulated cluster.
 */
package io.taffrail.simulation.faults;
