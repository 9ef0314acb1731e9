// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

/** Limits of one transaction. */
public final class TransactionLimits {
    /** Maximum number of partitions that it writes to. */
    public static final int MAX_PARTITIONS = 1_000;

    /** Maximum stored size of its batches. */
    public static final long MAX_BYTES = 1L << 30;

    /** Maximum number of its records in one partition. Keeps sequences from wrapping around. */
    public static final int MAX_RECORDS = 1 << 30;

    public static final int MAX_POSITIONS = 1_000;

    /** Maximum number of groups whose positions a staged writer moves in it. */
    public static final int MAX_GROUPS = 100;

    /**
     * Maximum encoded size of its positions, which must fit into one batch with the writer (T5).
     */
    public static final int MAX_POSITION_BYTES = 1 << 20;

    private TransactionLimits() {}

    /**
     * Returns the refusal of a transaction.
     *
     * @param what unit of the limit, such as "partitions"
     */
    public static LogFailure exceeded(long limit, String what) {
        return LogFailure.of(
                        LogError.TRANSACTION_TOO_LARGE,
                        "a transaction may have at most %d %s: commit more often"
                                .formatted(limit, what))
                .with("limit", limit);
    }
}
