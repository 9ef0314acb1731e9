// SPDX-License-Identifier: Apache-2.0
/**
 * TransactionService, and the questions of leaders about their open transactions. The decisions are
 * in {@code broker.group}. Rules T1 to T13 are in {@code docs/internals/transaction-rules.md}.
 */
package io.taffrail.broker.transactions.service;
