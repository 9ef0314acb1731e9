// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import java.nio.ByteBuffer;

/**
 * Choice of a partition by key. Clients in all languages choose the same partition, and so does
 * Kafka's Java client. librdkafka chooses the same only with {@code partitioner=murmur2_random}.
 * Producers choose the partitions of records without a key by themselves.
 */
public final class Partitioner {
    private Partitioner() {}

    public static int partitionOf(byte[] key, int partitions) {
        return ofHash(Murmur2.hash(key), partitions);
    }

    /** Returns the partition for the key between position and limit, which stay unchanged. */
    public static int partitionOf(ByteBuffer key, int partitions) {
        return ofHash(Murmur2.hash(key), partitions);
    }

    private static int ofHash(int hash, int partitions) {
        if (partitions <= 0) {
            throw new IllegalArgumentException(
                    "partitions is " + partitions + ": allowed is 1 and above");
        }
        return (hash & Integer.MAX_VALUE) % partitions; // abs fails for MIN_VALUE
    }
}
