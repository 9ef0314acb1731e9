// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.model.LogPosition;
import java.util.OptionalInt;

/**
 * Promises a worker the record at a queue's cursor, which does not exist yet. So the record can be
 * delivered as soon as it arrives, without waiting for a replicated write (Q17).
 *
 * @param after last grant of that worker when the reservation was made
 * @param grant grant with which the record is delivered
 * @param maxBytes size of the largest record that the worker accepts
 * @param untilMs time of the wall clock at which the reservation ends
 */
public record TaskReservation(
        WorkerIdentity holder, TaskGrant after, TaskGrant grant, int maxBytes, long untilMs) {
    /**
     * Returns whether it applies to a record. A new coordinator must be able to make the task
     * without reading that, so the cursor has to say all about it.
     */
    boolean covers(LogPosition cursor, TaskRecord record) {
        return record.offset() == cursor.offset()
                && cursor.leaderEpoch().equals(OptionalInt.of(record.leaderEpoch()))
                && record.bytes() <= maxBytes
                && record.keyHash() == 0
                && record.dueMs() == 0
                && record.defect().isEmpty()
                && record.appendTimeMs() < untilMs;
    }
}
