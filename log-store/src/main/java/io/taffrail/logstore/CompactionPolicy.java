// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.time.Duration;

/**
 * Says how long closed segments may wait before they are compacted: until enough of the log is new,
 * or until their records are too old (P22).
 *
 * @param minDirtyRatio share of the closed bytes that must be new for a pass to be due, from 0 to 1
 * @param maxLag time after its append in which a record of a closed segment is compacted in any
 *     case
 */
public record CompactionPolicy(double minDirtyRatio, Duration maxLag) {
    /** Policy with which each pass takes all closed segments, whatever that costs. */
    public static final CompactionPolicy EAGER = new CompactionPolicy(0, Duration.ZERO);

    public CompactionPolicy {
        if (!(minDirtyRatio >= 0 && minDirtyRatio <= 1) || maxLag.isNegative()) {
            throw new IllegalArgumentException(
                    "expected a ratio from 0 to 1 and a lag of at least 0, but got "
                            + minDirtyRatio
                            + " and "
                            + maxLag);
        }
    }
}
