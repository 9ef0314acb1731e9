// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Result of the reset of a queue in one partition.
 *
 * @param previousOffset offset of the next record that would have become a task
 * @param dropped number of open tasks that are forgotten
 */
public record QueueReset(int partition, long previousOffset, long offset, int dropped) {}
