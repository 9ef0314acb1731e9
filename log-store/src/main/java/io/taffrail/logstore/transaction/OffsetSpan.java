// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

/** Consecutive offsets. The end is exclusive. */
public record OffsetSpan(long fromOffset, long endOffset) {
    static final OffsetSpan EMPTY = new OffsetSpan(Long.MAX_VALUE, 0);

    public boolean isEmpty() {
        return fromOffset >= endOffset;
    }

    public boolean contains(long offset) {
        return fromOffset <= offset && offset < endOffset;
    }

    /** Returns the part that lies between two offsets. */
    public OffsetSpan within(long from, long end) {
        return new OffsetSpan(Math.max(fromOffset, from), Math.min(endOffset, end));
    }
}
