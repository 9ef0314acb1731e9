// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

/**
 * Sums up the records that one transaction wrote to one partition (its share), as the partition's
 * leader has confirmed them (T3). Offset and epoch identify the last record, so a later leader can
 * see whether it has the same records (T7).
 */
public record ConfirmedShare(int recordCount, long lastOffset, int leaderEpoch) {
    /** Share of a transaction that has committed nothing in the partition. */
    public static final ConfirmedShare NONE = new ConfirmedShare(0, 0, 0);
}
