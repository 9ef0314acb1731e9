// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of the machinery that consumer groups, work queues and transactions share. Their
 * state is in the internal topic {@code __groups}, and the leader of each of its partitions
 * coordinates what is stored there. This package loads that state, encodes it ({@code
 * GroupRecords}), runs the decisions, and carries out their effects, such as messages to members
 * and markers of transactions. {@code state} has the values, {@code decide} is the entry to the
 * pure decisions, and {@code routing} brings the requests here. The rules are in {@code
 * docs/internals/groups.md}.
 *
 * <ol>
 *   <li>{@code JoinStream} or {@code ConsumeStream} serves the client. {@code GroupRouter} finds
 *       the coordinator, which may be on another broker ({@code GroupCoordinatorLink}).
 *   <li>{@code GroupCoordinator} collects the events that wait, and {@code
 *       CoordinatorDecisions.decide} decides about them. This is pure.
 *   <li>The records of the decision become one batch in the log. If the log refuses it, the
 *       decision is discarded.
 *   <li>Messages and answers wait in the {@code CoordinatorOutbox} until the high watermark has
 *       passed the batch. The next decision does not wait for that.
 * </ol>
 *
 * <p>A new leader reads the partition from its start ({@code GroupLog}), and treats every owner of
 * a partition as missing for a session timeout. {@code PositionReview} compares stored positions
 * with their logs in the background. {@code GroupMemory} counts what all coordinators of a broker
 * hold.
 *
 * <p>One thread runs all coordinators of a broker, and uses neither a disk nor the lock of a log.
 * {@code GroupCoordinators} starts a coordinator for each partition in each leader epoch. Its
 * groups and its queues take turns in one {@code CoordinatorLoop}. The state of the groups is an
 * immutable value.
 */
package io.taffrail.broker.coordinator;
