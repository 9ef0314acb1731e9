// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Computes the offset at which a log starts after its retention limits, by age and by size, have
 * deleted the oldest parts. Pure.
 *
 * @param age time that a piece is kept after its last append; empty means forever
 * @param bytes size that is kept; empty means no limit
 * @param heldOffset offset from which age deletes nothing, although size does
 */
public record RetentionRule(Optional<Duration> age, OptionalLong bytes, long heldOffset) {
    /** Creates a rule for a log in which nothing is held. */
    public RetentionRule(Optional<Duration> age, OptionalLong bytes) {
        this(age, bytes, Long.MAX_VALUE);
    }

    /** Returns the same limits for a log whose records from {@code offset} on are held. */
    public RetentionRule holding(long offset) {
        return new RetentionRule(age, bytes, offset);
    }

    /** Part of a log that is deleted as a whole, such as a segment with entries. */
    public record Piece(long endOffset, long bytes, long maxAppendTimeMs) {}

    /**
     * Returns the start of a log after retention. Deletes whole pieces, the oldest first, as long
     * as the piece's latest append is too old or the pieces after it still have the size to keep.
     *
     * @param limitOffset offset from which nothing is deleted
     */
    public long startAfter(List<Piece> pieces, long startOffset, long limitOffset, long nowMs) {
        long laterBytes = pieces.stream().mapToLong(Piece::bytes).sum();
        long start = startOffset;
        for (int i = 0; i < pieces.size() && pieces.get(i).endOffset <= limitOffset; i++) {
            laterBytes -= pieces.get(i).bytes;
            boolean tooMuch = bytes.isPresent() && laterBytes >= bytes.getAsLong();
            if (!tooMuch && !isTooOld(pieces.subList(i, pieces.size()), nowMs)) {
                break;
            }
            start = Math.max(start, pieces.get(i).endOffset);
        }
        return start;
    }

    /**
     * Returns whether the first of {@code pieces} is too old. If its time is in the future, a clock
     * was ahead. It is then at least as old as the next piece with a possible time (P16).
     */
    private boolean isTooOld(List<Piece> pieces, long nowMs) {
        if (age.isEmpty() || pieces.get(0).endOffset > heldOffset) {
            return false;
        }
        for (Piece piece : pieces) {
            long ageMs = nowMs - piece.maxAppendTimeMs;
            if (ageMs >= 0) {
                return ageMs > age.get().toMillis();
            }
        }
        return false;
    }
}
