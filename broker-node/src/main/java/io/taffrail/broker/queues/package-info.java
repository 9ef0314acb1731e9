// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of work queues. {@code decide} has the pure rules, and {@code service} serves
 * the RPCs and carries the decisions out. The rules, whose numbers begin with Q, are in {@code
 * docs/internals/queue-rules.md}.
 *
 * <p>A queue has the coordinator that a group of its name would have. A task takes this path:
 *
 * <ol>
 *   <li>{@code WorkStream}, on the worker's broker, polls the coordinator for tasks. Polls,
 *       settlements and reads between brokers use calls that stay open ({@code PooledCalls}).
 *   <li>{@code TaskQueue} decides, and {@code TaskReader} reads the records from their leaders. A
 *       job that is not due yet is only a mark in a {@code TaskSchedule}, so it holds up no other.
 *   <li>{@code QueueWriteRounds} writes the changes to {@code __groups}, and then answers. A task
 *       that was reserved in an earlier write is sent at once ({@code TaskReservations}).
 * </ol>
 *
 * <p>{@code CoordinatedQueues} owns the queues of one partition of {@code __groups}. It runs on the
 * coordinators' thread, and takes turns with the groups in one {@code CoordinatorLoop}. Unlike that
 * of the groups, its state is mutable and ahead of the log.
 */
package io.taffrail.broker.queues;
