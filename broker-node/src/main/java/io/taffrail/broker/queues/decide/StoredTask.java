// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.Optional;

/**
 * An unfinished task of a work queue, in the form in which the coordinator stores it in {@code
 * __groups}, as part of a page of tasks.
 *
 * @param keyHash hash of the record's key, or 0 if it waits for no other record
 * @param losses number of workers that disappeared while they held it, or failed it as they stopped
 *     (Q6)
 * @param pauseMs length of the pause that ends at {@code dueMs}, or 0 if the record names that time
 * @param holder worker of the latest grant, if there was one
 */
public record StoredTask(
        long offset,
        int leaderEpoch,
        long keyHash,
        State state,
        int attempts,
        int losses,
        long dueMs,
        long pauseMs,
        Optional<WorkerIdentity> holder,
        TaskGrant grant) {
    /** State of an open task. */
    public enum State {
        /** The task is new, or its worker has returned it. */
        WAITING,
        /** The task waits, because it was taken from its worker. */
        LAPSED,
        HELD,
        /** The task ends when its dead letter is stored (Q10). */
        DYING
    }

    /** Returns a task without a key that has had no attempt. */
    static StoredTask untried(long offset, int leaderEpoch, long keyHash, long dueMs) {
        return new StoredTask(
                offset,
                leaderEpoch,
                keyHash,
                State.WAITING,
                0,
                0,
                dueMs,
                0,
                Optional.empty(),
                TaskGrant.NONE);
    }
}
