// SPDX-License-Identifier: Apache-2.0
/**
 * These simulations run tiered topics on an object store that fails, and check the invariants of
 * tiers.
 */
package io.taffrail.simulation.tiers;
