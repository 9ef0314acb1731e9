// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.broker.replication.api.PartitionQuery;
import java.util.List;

/**
 * Records of an Append that go to one partition.
 *
 * @param records their indexes in the request, ascending
 */
record AppendShare(PartitionQuery query, List<Integer> records) {
    /**
     * Returns the records themselves.
     *
     * @param nowMs timestamp for records without one
     */
    PlainRecords of(AppendTerms terms, long nowMs) {
        return new PlainRecords(
                terms.request().getRecordsList(),
                records::get,
                records.size(),
                terms.producer(query.partition()),
                terms.expectedBaseOffset().isPresent(),
                nowMs);
    }

    ShareResult with(ShareOutcome outcome) {
        return new ShareResult(query.partition(), records, outcome);
    }
}
