// SPDX-License-Identifier: Apache-2.0
/**
 * These simulations take, expire and restore recovery points, and check the invariants of backups.
 */
package io.taffrail.simulation.backups;
