// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.PartitionRef;

/** Offsets of a partition, from {@code from} to before {@code to}. */
public record PartitionOffsetRange(PartitionRef partition, long from, long to) {
    public long size() {
        return Math.max(0, to - from);
    }
}
