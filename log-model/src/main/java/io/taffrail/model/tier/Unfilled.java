// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

/** Offsets that each replica of a restored partition needs before it takes a role (B13). */
public record Unfilled(BackupPoint source, long startOffset, long endOffset) {
    /** Returns whether a log with these offsets has nothing left to fetch or to delete. */
    public boolean isMetBy(long logStartOffset, long logEndOffset) {
        return logStartOffset >= startOffset && logEndOffset >= endOffset;
    }
}
