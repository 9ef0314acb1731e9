// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Open transactions in the groups and topics that the caller may describe.
 *
 * @param transactions one entry for each partition of a transaction, the oldest first
 * @param truncated whether a broker has more than the 1,000 oldest entries that it lists
 * @param unreachableBrokerIds brokers that did not answer, and whose partitions are missing
 */
public record TransactionListing(
        List<OpenTransaction> transactions, boolean truncated, List<Integer> unreachableBrokerIds) {
    public TransactionListing {
        transactions = List.copyOf(transactions);
        unreachableBrokerIds = List.copyOf(unreachableBrokerIds);
    }
}
