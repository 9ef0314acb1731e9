// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves TransactionService to producers, Kafka gateways and operators. It also asks
 * the coordinators for the outcomes of the transactions that are open in the partitions that this
 * broker leads ({@code OpenTransactionResolver}).
 */
package io.taffrail.broker.transactions.service;
