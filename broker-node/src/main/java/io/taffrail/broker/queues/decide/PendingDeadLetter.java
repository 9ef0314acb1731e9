// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Holds the record of a failed task that must still be appended to its queue's dead-letter topic
 * (Q10).
 *
 * @param error reason of the last failure
 */
public record PendingDeadLetter(TaskId id, TaskRecord record, int attempts, String error) {}
