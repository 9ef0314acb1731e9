// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import java.util.List;

/**
 * Pairs the records of an Append request that went to one partition with their outcome.
 *
 * @param records their indexes in the request, ascending
 */
record PartitionAppendResult(int partition, List<Integer> records, PartitionAppendOutcome outcome) {
    boolean isFailed() {
        return outcome instanceof PartitionAppendOutcome.Failed;
    }
}
