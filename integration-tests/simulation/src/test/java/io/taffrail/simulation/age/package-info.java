// SPDX-License-Identifier: Apache-2.0
/**
 * Simulation of a cluster that grows old and changes its shape. Real brokers and a real controller
 * work for a moment, and then their clocks leap by hours or weeks. Everything runs on the test's
 * thread.
 */
package io.taffrail.simulation.age;
