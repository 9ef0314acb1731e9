// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the settings of work queues ({@code TaskQueueSettings}) and their rules: which
 * task goes to which worker, when it is retried, due or dead, and what is stored. It is pure.
 * {@code TaskQueue} is one queue, and passes each event to the class that decides about it.
 *
 * <p>The state is ahead of the log. Its owner appends the result of {@code
 * QueueCoordinatorState.takeRecords} in order, and passes on no answer, delivery or dead letter
 * before all earlier records are committed (Q2). No class here is thread-safe, except the records.
 *
 * <p>A record is withheld for at least 30 s before an attempt is counted without a delivery,
 * because a frozen worker lasts that long. Stopped workers have no places in that calculation
 * (Q14).
 *
 * <p>A survey leaves out a partition as busy if the queue has workers, and its cursor has passed
 * over 32 offsets since the last survey or lies over 10,000 before the end (Q15).
 *
 * <p>A worker has a reservation only while a single stream can have its last grant. After a
 * failover, it gets no higher grant until a poll has shown whether it has the reserved record
 * (Q17).
 *
 * <p>A task that an operator makes ahead of the cursor is written before its skip, and counts only
 * with it. A skip has its record's epoch, so that it never skips another record that has taken the
 * offset (Q21).
 *
 * <p>A dropped job counts as skipped if it has a record, and otherwise as expired. Endings come
 * first in a write, so that a job that never ran cannot show as done (Q25).
 */
package io.taffrail.broker.queues.decide;
