// SPDX-License-Identifier: Apache-2.0
/** These tests plant bugs in a simulated cluster, to show that the simulation finds them. */
package io.taffrail.simulation.planted;
