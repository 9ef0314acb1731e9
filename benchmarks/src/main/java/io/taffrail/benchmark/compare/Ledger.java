// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Source of numbered values, and check that each is read once, unchanged and in the order of its
 * partition. One thread sends, and one receives.
 */
final class Ledger {
    /** Size of the number and of the time at the start of a value. */
    private static final int HEADER_BYTES = 2 * Long.BYTES;

    private final byte[][] contents;
    private final long[] lastNumbers;
    private final AtomicLong read = new AtomicLong();
    private long readSum; // published by read
    private long sent;
    private long sentSum;

    Ledger(Load load) {
        contents = load.values();
        lastNumbers = new long[load.partitions()];
    }

    /** Returns the next value. The array is used again, so that only the client allocates. */
    byte[] next(long dueNanos) {
        sent++;
        sentSum += sent;
        return ByteBuffer.wrap(content(sent)).putLong(sent).putLong(dueNanos).array();
    }

    private byte[] content(long number) {
        return contents[Math.floorMod(number, contents.length)];
    }

    static long dueNanos(byte[] value) {
        return ByteBuffer.wrap(value).getLong(Long.BYTES);
    }

    void receive(byte[] value, int partition) {
        long number = ByteBuffer.wrap(value).getLong();
        if (number <= lastNumbers[partition]) {
            throw new IllegalStateException(
                    "partition %d has record %d after record %d"
                            .formatted(partition, number, lastNumbers[partition]));
        }
        byte[] expected = content(number);
        if (!Arrays.equals(
                value, HEADER_BYTES, value.length, expected, HEADER_BYTES, expected.length)) {
            throw new IllegalStateException("record " + number + " differs from what was sent");
        }
        lastNumbers[partition] = number;
        readSum += number;
        read.incrementAndGet();
    }

    long sent() {
        return sent;
    }

    long read() {
        return read.get();
    }

    /** Returns whether all records were read. Called by the thread that sends. */
    boolean isBalanced() {
        if (read() < sent) {
            return false;
        }
        if (readSum != sentSum) {
            throw new IllegalStateException("other records were read than were sent");
        }
        return true;
    }
}
