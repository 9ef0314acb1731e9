// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Pairs the records that a transaction has in one partition with the id of the producer (writer)
 * that wrote them.
 */
public record WriterTransactionPart(long writerId, TransactionPart share) {}
