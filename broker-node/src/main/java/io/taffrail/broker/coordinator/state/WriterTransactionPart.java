// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/** Share of a transaction with its writer. */
public record WriterTransactionPart(long writerId, TransactionPart share) {}
