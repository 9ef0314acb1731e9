// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

/**
 * Behaviour in a {@link History} that a correct log cannot show.
 *
 * @param text the client that saw it, and where
 */
public record Anomaly(Kind kind, int partition, String text) {
    /** Kind of anomaly. */
    public enum Kind {
        /** A value was acknowledged or read, and is not in the log. */
        LOST,
        /** A value has two offsets. */
        DOUBLED,
        /** Values of a producer are in another order than it sent them. */
        REORDERED,
        /** A value was never sent, or not to this partition. */
        PHANTOM,
        /** Two clients saw different values at one offset. */
        INCONSISTENT_OFFSET,
        /** A reader went back or read an offset twice. */
        NOT_MONOTONIC,
        /** A reader or a group skipped a value that is in the log. */
        SKIPPED,
        /** Two members of a group owned a partition at one time. */
        TWO_OWNERS,
        /** Replicas of one partition do not hold the same entries (I2). */
        DIVERGING_REPLICAS,
        /** Clients make no progress although all faults have ended. */
        STUCK
    }

    @Override
    public String toString() {
        return kind + " in partition " + partition + ": " + text;
    }
}
