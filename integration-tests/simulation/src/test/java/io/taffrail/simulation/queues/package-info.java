// SPDX-License-Identifier: Apache-2.0
/**
 * These simulations run the workers of queues through faults, and check the invariants of queues.
 */
package io.taffrail.simulation.queues;
