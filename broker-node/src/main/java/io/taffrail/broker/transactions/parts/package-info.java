// SPDX-License-Identifier: Apache-2.0
/**
 * This package calls the leaders of partitions about a transaction's records there: to check them,
 * to append their marker, and to list the transactions that are open. The protobuf messages call
 * such a part of a transaction a share.
 */
package io.taffrail.broker.transactions.parts;
