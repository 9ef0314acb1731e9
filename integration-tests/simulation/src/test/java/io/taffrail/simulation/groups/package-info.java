// SPDX-License-Identifier: Apache-2.0
/**
 * These simulations run the members of consumer groups through faults, and check the invariants of
 * groups.
 */
package io.taffrail.simulation.groups;
