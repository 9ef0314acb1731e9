// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.nio.ByteBuffer;
import java.util.Random;

/**
 * Settings of a topic and of its producer. Producers are idempotent and use acks=all.
 *
 * @param fsync whether Taffrail forces records to disk before it acknowledges them. Kafka never
 *     does
 */
record Load(
        int recordBytes,
        int batchBytes,
        int lingerMs,
        int partitions,
        boolean fsync,
        boolean zstd) {
    static final Load BULK = new Load(1000, 256 << 10, 5, 1, false, false);
    static final Load SMALL_BATCHES = new Load(1000, 16 << 10, 5, 1, false, false);
    static final Load SMALL_RECORDS = new Load(100, 256 << 10, 5, 1, false, false);
    static final Load COMPRESSED = new Load(1000, 256 << 10, 5, 1, false, true);
    static final Load PROMPT = new Load(1000, 16 << 10, 0, 1, true, false);
    static final Load KEYED = new Load(1000, 128 << 10, 5, 100, true, false);

    Load withFsync() {
        return new Load(recordBytes, batchBytes, lingerMs, partitions, true, zstd);
    }

    Load withPartitions(int count) {
        return new Load(recordBytes, batchBytes, lingerMs, count, fsync, zstd);
    }

    /** Returns the key of the record with this number. */
    static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** Returns more different values than a batch holds. Compression halves them. */
    byte[][] values() {
        Random random = new Random(1);
        byte[][] values = new byte[2 * batchBytes / recordBytes][recordBytes];
        for (byte[] value : values) {
            for (int i = 0; i < value.length; i++) {
                value[i] = (byte) ('a' + random.nextInt(16));
            }
        }
        return values;
    }
}
