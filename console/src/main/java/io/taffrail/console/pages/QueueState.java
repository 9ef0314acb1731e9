// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.QueueDescription;

/**
 * Tells from a work queue's figures whether tasks are due while no worker is connected. The queue's
 * page and the list of queues show this.
 */
public final class QueueState {
    private QueueState() {}

    /**
     * Returns whether tasks are due while no worker is connected. The alert
     * TaffrailQueueWithoutWorkers uses the same figures, but waits for 15 minutes.
     */
    public static boolean lacksWorker(QueueDescription queue) {
        if (queue.workers() > 0 || queue.paused()) {
            return false;
        }
        // The counts decide only if the age is unknown, because unread records may not be due yet.
        return queue.oldestDueAge()
                .map(age -> !age.isZero())
                .orElse(queue.waiting() > 0 || queue.unread().orElse(0) > 0);
    }
}
