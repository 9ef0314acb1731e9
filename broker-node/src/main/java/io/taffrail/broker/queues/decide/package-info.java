// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the settings of work queues ({@code TaskQueueSettings}) and their rules: which
 * task goes to which worker, when it is retried, due or dead, and what is stored. It is pure.
 * {@code TaskQueue} is one queue, and passes each event to the class that decides about it.
 *
 * <p>The state is ahead of the log. Its owner appends the result of {@code
 * QueueCoordinatorState.takeRecords} in order, and passes on no answer, delivery or dead letter
 * before all earlier records are committed (Q2). No class here is thread-safe, except the records.
 */
package io.taffrail.broker.queues.decide;
