// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

/** Aborted ranges as a snapshot of the producers would show them, for a planted bug. */
public final class SnapshotRanges {
    private SnapshotRanges() {}

    /** Returns the ranges whose markers are below {@code endOffset}. */
    public static AbortedRanges at(long endOffset, AbortedRanges all) {
        return AbortedRanges.of(
                all.ranges().stream().filter(range -> range.markerOffset() < endOffset).toList());
    }
}
