// SPDX-License-Identifier: Apache-2.0
/**
 * Calls to the leaders of partitions about the shares of transactions: check them, append their
 * markers, list the open ones.
 */
package io.taffrail.broker.transactions.parts;
