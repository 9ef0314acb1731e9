// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.PartitionRef;

/** Names the offsets of one partition from {@code from}, inclusive, to {@code to}, exclusive. */
public record PartitionOffsetRange(PartitionRef partition, long from, long to) {
    public long size() {
        return Math.max(0, to - from);
    }
}
