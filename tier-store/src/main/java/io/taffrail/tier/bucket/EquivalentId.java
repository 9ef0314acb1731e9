// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.model.TopicId;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Computes a new topic id that gives the same batch checksums as another one. The checksum of a
 * stored batch covers its topic's id, so only such an id lets a restored topic use the old batches
 * unchanged. Pure.
 */
public final class EquivalentId {
    private EquivalentId() {}

    /**
     * Returns an id that can stand for {@code original}, and differs from the seed in 32 bits at
     * most.
     */
    public static TopicId of(TopicId original, UUID seed) {
        ByteBuffer any = ByteBuffer.allocate(RecordBatchLayout.RECORDS_POSITION);
        return solve(any, 0, RecordBatchLayout.computePlacementCrc(any, 0, original, 0), seed);
    }

    /** Returns whether one id can stand for the other, as that of a restored topic does. */
    public static boolean areEquivalent(TopicId one, TopicId other) {
        ByteBuffer any = ByteBuffer.allocate(RecordBatchLayout.RECORDS_POSITION);
        return RecordBatchLayout.computePlacementCrc(any, 0, one, 0)
                == RecordBatchLayout.computePlacementCrc(any, 0, other, 0);
    }

    /** Returns an id under which this entry is valid. */
    static TopicId ofEntry(ByteBuffer entry, int partition, UUID seed) {
        return solve(entry, partition, RecordBatchLayout.placementCrc32c(entry, 0), seed);
    }

    /**
     * Solves for the last 32 bits of the id, by Gaussian elimination. A CRC is linear and
     * one-to-one in them.
     */
    private static TopicId solve(ByteBuffer entry, int partition, int checksum, UUID seed) {
        int base = RecordBatchLayout.computePlacementCrc(entry, 0, flipped(seed, 0), partition);
        // A row has a change of the checksum in its upper half, and the bits that cause it in the
        // lower.
        long[] rows = new long[Integer.SIZE];
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            long change =
                    base
                            ^ RecordBatchLayout.computePlacementCrc(
                                    entry, 0, flipped(seed, 1L << bit), partition);
            long row = reduced((change << Integer.SIZE) | (1L << bit), rows);
            rows[Long.numberOfLeadingZeros(row)] = row;
        }
        long wanted = base ^ checksum;
        return flipped(seed, reduced(wanted << Integer.SIZE, rows));
    }

    private static long reduced(long row, long[] rows) {
        long rest = row;
        for (int i = 0; i < rows.length; i++) {
            if (Long.numberOfLeadingZeros(rest) == i) {
                rest ^= rows[i];
            }
        }
        return rest;
    }

    private static TopicId flipped(UUID seed, long bits) {
        return new TopicId(seed.getMostSignificantBits(), seed.getLeastSignificantBits() ^ bits);
    }
}
