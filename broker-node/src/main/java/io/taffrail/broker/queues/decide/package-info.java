// SPDX-License-Identifier: Apache-2.0
/**
 * Decisions of the coordinator about work queues: which task goes to which worker, and what is
 * stored. Pure. The rules are in {@code docs/internals/queue-rules.md}.
 *
 * <p>The state is ahead of the log. Its owner appends {@link
 * io.taffrail.broker.queues.decide.QueueCoordinatorState#takeRecords} in order, and passes on no
 * answer, delivery or dead letter before all earlier records are committed (Q2). No class here is
 * thread-safe, except the records.
 */
package io.taffrail.broker.queues.decide;
