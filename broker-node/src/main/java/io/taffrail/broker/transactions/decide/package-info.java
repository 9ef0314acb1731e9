// SPDX-License-Identifier: Apache-2.0
/**
 * This package decides whether a transaction commits or aborts, for Taffrail's clients ({@code
 * TransactionDecisions}) and for Kafka's ({@code KafkaTransactionDecisions}), and checks the
 * offsets that it commits for a group. It is pure: {@code coordinator.decide} calls it with the
 * values of {@code coordinator.state}.
 */
package io.taffrail.broker.transactions.decide;
