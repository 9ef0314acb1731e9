// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Record that must be appended to the dead topic (Q10).
 *
 * @param error reason of the last failure
 */
public record PendingDeadLetter(TaskId id, TaskRecord record, int attempts, String error) {}
