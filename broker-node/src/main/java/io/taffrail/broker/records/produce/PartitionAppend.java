// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.broker.replication.api.PartitionQuery;
import java.util.List;

/**
 * Names the records of an Append request that go to one partition.
 *
 * @param records their indexes in the request, ascending
 */
record PartitionAppend(PartitionQuery query, List<Integer> records) {
    /**
     * Returns the records themselves.
     *
     * @param nowMs timestamp for records without one
     */
    PlainRecords of(ValidatedAppend terms, long nowMs) {
        return new PlainRecords(
                terms.request().getRecordsList(),
                records::get,
                records.size(),
                terms.producer(query.partition()),
                terms.expectedBaseOffset().isPresent(),
                nowMs);
    }

    PartitionAppendResult with(PartitionAppendOutcome outcome) {
        return new PartitionAppendResult(query.partition(), records, outcome);
    }
}
