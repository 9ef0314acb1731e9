// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Holds all ranges of aborted batches that touch a span of offsets in which every transaction has
 * its marker. A block stays true until one of these markers is truncated.
 */
public record AbortBlock(OffsetSpan span, AbortedRanges ranges) {
    private static final AbortBlock NONE = new AbortBlock(OffsetSpan.EMPTY, AbortedRanges.NONE);

    /** Source of blocks, which may read the disk. */
    public interface Source {
        /** Returns a block whose span contains {@code offset}. */
        AbortBlock at(long offset) throws IOException;
    }

    /**
     * Returns {@code visible} with the ranges that have left the memory.
     *
     * @param floor offset below which the reader meets no aborted record
     */
    public static Visibility complete(Visibility visible, long floor, Source source) {
        AtomicReference<AbortBlock> last = new AtomicReference<>(NONE);
        AbortedRanges.Lookup lookup =
                offset -> {
                    AbortBlock block = last.get();
                    if (!block.span.contains(offset)) {
                        block = source.at(offset);
                        last.set(block);
                    }
                    return block.ranges;
                };
        OffsetSpan needed = visible.aborted().evicted().within(floor, visible.endOffset());
        return new Visibility(
                visible.endOffset(), visible.aborted().withEvicted(needed).withLookup(lookup));
    }
}
