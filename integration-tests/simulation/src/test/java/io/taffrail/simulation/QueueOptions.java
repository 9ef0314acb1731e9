// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

/**
 * Work queue of a simulated cluster.
 *
 * @param ordered whether a task waits for the earlier ones with its key (Q7)
 */
record QueueOptions(boolean ordered, WorkBug bug) {}
