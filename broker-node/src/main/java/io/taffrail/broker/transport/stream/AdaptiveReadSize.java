// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

/**
 * Chooses the size of a slot's next read from the size of its last one. A read states its limit
 * before it starts, so that many small reads can share the memory of a few large ones ({@link
 * ReadPermits}). If its first entry is larger than the limit, the read returns only that size, and
 * the slot reads again. Belongs to the stream's thread.
 */
public final class AdaptiveReadSize {
    /** Limit of a read whose result can be much larger than its entries. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int LEAST_BYTES = 64 << 10;
    private static final long GROWTH = 4;

    private int lastBytes;

    /** Returns how much to ask for while other slots wait for their turn. */
    public int modestBytes() {
        return (int) Math.min(UNLIMITED, Math.max(LEAST_BYTES, GROWTH * lastBytes));
    }

    /** Returns the limit of a read that asks for so many bytes, and at least one entry. */
    public int limitFor(int wantedBytes) {
        return Math.max(Math.max(LEAST_BYTES, wantedBytes), lastBytes + lastBytes / 4);
    }

    /** Called with the size of the entries that a read has found. */
    public void found(int bytes) {
        lastBytes = bytes;
    }
}
