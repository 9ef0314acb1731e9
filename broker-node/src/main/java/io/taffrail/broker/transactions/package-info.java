// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of transactions. {@code decide} and {@code writers} have the pure rules, {@code
 * service} serves the RPCs, and {@code parts} calls the leaders of partitions. A writer is a
 * transactional producer, and a part is what a transaction has in one partition. The rules are in
 * {@code docs/internals/transaction-rules.md}.
 *
 * <ol>
 *   <li>{@code TransactCalls}, on the broker that the client calls, appends the records ({@code
 *       TransactionWrites}) or lets the leaders check them ({@code TransactionPartRouter}).
 *   <li>The coordinator decides ({@code TransactionDecisions}). The writer's state and the group's
 *       positions are one batch in {@code __groups}.
 *   <li>Once that is committed, the client gets its answer, and {@code TransactionMarkerSender}
 *       sends a marker to each partition.
 *   <li>A leader that still has an open transaction asks the coordinator about it ({@code
 *       OpenTransactionResolver}). All aborts take this way.
 * </ol>
 *
 * <p>Kafka's producers write through several gateways and name their groups late. So each gets a
 * staged writer, whose coordinator lists what the transaction touches ({@code
 * KafkaTransactionDecisions}), and carries its commit or abort to those partitions and groups
 * ({@code KafkaTransactionMarkerSender}). {@code docs/internals/kafka-rules.md} gives the reasons.
 */
package io.taffrail.broker.transactions;
