// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import static io.taffrail.model.Invariants.check;

/**
 * Producer ids of writers, whose records belong to transactions. They are negative, so that no id
 * that an idempotent producer has ever used is one of them.
 *
 * <pre>
 *   2 bits   10
 *   5 bits   partition of __groups whose leader is the coordinator
 *  17 bits   hash that binds the id to a principal
 *  40 bits   number from the controllers, which is never reused
 * </pre>
 */
public final class WriterIds {
    private static final int NUMBER_BITS = 40;
    private static final int HASH_BITS = 17;
    private static final int COORDINATOR_SHIFT = NUMBER_BITS + HASH_BITS;
    private static final int COORDINATORS = 32;

    private WriterIds() {}

    /** Returns an id. Only the lowest bits of {@code hash} count. */
    public static long of(int coordinator, long hash, long number) {
        check(
                coordinator >= 0 && coordinator < COORDINATORS,
                "there is no coordinator %d",
                coordinator);
        check(number >>> NUMBER_BITS == 0, "producer number %d has more than 40 bits", number);
        return Long.MIN_VALUE
                | (long) coordinator << COORDINATOR_SHIFT
                | (hash & ((1L << HASH_BITS) - 1)) << NUMBER_BITS
                | number;
    }

    public static boolean isWriter(long producerId) {
        return producerId >>> 62 == 0b10;
    }

    /** Returns the partition of {@code __groups} that stores the writer. */
    public static int coordinatorOf(long writerId) {
        return (int) (writerId >>> COORDINATOR_SHIFT) & (COORDINATORS - 1);
    }

    public static long numberOf(long writerId) {
        return writerId & ((1L << NUMBER_BITS) - 1);
    }

    /** Returns the form for people: 16 hexadecimal digits. */
    public static String format(long writerId) {
        return Long.toHexString(writerId);
    }

    /**
     * Reads what {@link #format} wrote.
     *
     * @throws IllegalArgumentException if the text is not the id of a writer
     */
    public static long parse(String text) {
        if (!text.matches("[89abAB]\\p{XDigit}{15}")) {
            throw new IllegalArgumentException(
                    "expected the id of a writer: 16 hexadecimal digits, of which the first is 8, 9, a or b");
        }
        return Long.parseUnsignedLong(text, 16);
    }
}
