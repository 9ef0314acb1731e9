// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.queues;

/**
 * Work queue of a simulated cluster.
 *
 * @param ordered whether a task waits for the earlier ones with its key (Q7)
 */
public record QueueOptions(boolean ordered, WorkBug bug) {}
