// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.broker.queues.decide.TaskGrant;
import io.taffrail.model.RefusedException;

/** Reader of task ids for the checks of a simulation. */
public final class TaskGrants {
    private TaskGrants() {}

    /** Returns the grant in a task's id. Later deliveries of a record have higher ones. */
    public static TaskGrant of(String queue, String taskId) {
        try {
            return new TaskIds(queue).task(taskId, "id").grant();
        } catch (RefusedException e) {
            throw new IllegalStateException(e);
        }
    }
}
