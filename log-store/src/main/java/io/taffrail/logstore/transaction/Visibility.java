// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

/**
 * Part of a log that a reader may see at one moment (T10, T11). Get it before reading the entries,
 * because the log forgets an aborted range once its records are removed.
 *
 * @param endOffset exclusive end; always the boundary of an entry
 * @param aborted batches below that end which the reader must not get
 */
public record Visibility(long endOffset, AbortedRanges aborted) {

    /** Returns the view of a reader that gets every entry below {@code endOffset}. */
    public static Visibility allBelow(long endOffset) {
        return new Visibility(endOffset, AbortedRanges.NONE);
    }
}
