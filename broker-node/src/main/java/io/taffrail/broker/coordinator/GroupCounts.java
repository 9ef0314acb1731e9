// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import java.util.concurrent.atomic.LongAdder;

/**
 * Numbers of events since the start of the broker, for metrics.
 *
 * @param commits positions that were committed
 * @param rebalances changes to the assignment of a group's partitions
 */
public record GroupCounts(LongAdder commits, LongAdder rebalances) {
    public GroupCounts() {
        this(new LongAdder(), new LongAdder());
    }
}
