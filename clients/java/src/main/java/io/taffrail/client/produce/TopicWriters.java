// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;

/**
 * Finds the {@code PartitionWriter} for a partition of one topic, in an array indexed by the
 * partition's number. With many partitions, a map would cost each record several cache misses.
 * Thread-safe.
 */
final class TopicWriters {
    private final IntFunction<PartitionWriter> source;
    private volatile AtomicReferenceArray<PartitionWriter> known = new AtomicReferenceArray<>(0);

    /**
     * @param source returns the same writer at each call for a partition
     */
    TopicWriters(IntFunction<PartitionWriter> source) {
        this.source = source;
    }

    PartitionWriter of(int partition) {
        AtomicReferenceArray<PartitionWriter> writers = known;
        if (partition >= writers.length()) {
            writers = new AtomicReferenceArray<>(2 * partition + 1);
            known = writers;
        }
        PartitionWriter writer = writers.get(partition);
        if (writer == null) {
            writer = source.apply(partition);
            writers.set(partition, writer);
        }
        return writer;
    }
}
