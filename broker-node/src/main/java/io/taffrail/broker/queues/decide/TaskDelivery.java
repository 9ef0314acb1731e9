// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.List;

/**
 * Represents the coordinator's answer to a worker's {@link WorkerPoll}: the tasks that the worker
 * gets, and those that it has lost. It may be empty.
 *
 * @param tasks tasks in the order of their grants
 * @param lost tasks that were taken from the worker. Each takes room until it is settled (Q3)
 * @param stopped whether the worker has asked for no more tasks
 * @param idle whether the worker holds nothing
 * @param isReserved whether it is only a task that was reserved, and so need not wait for a commit
 *     (Q17)
 */
public record TaskDelivery(
        WorkerPoll poll,
        List<AssignedTask> tasks,
        List<TaskId> lost,
        boolean stopped,
        boolean idle,
        boolean isReserved) {
    /**
     * Task for a worker.
     *
     * @param attempt number of this attempt, from 1
     */
    public record AssignedTask(TaskId id, TaskRecord record, int attempt) {}
}
