// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

/**
 * Computes how much disk space must stay free, above the disk's reserve, while a reassignment
 * copies replicas to a broker. Copying pauses there, so that the broker's other writes still fit.
 * The controllers' replicated decisions depend on these figures.
 */
public final class MoveHeadroom {
    private static final int PARTS_OF_DISK = 20;
    private static final long MOST_BYTES = 256 << 20;

    private MoveHeadroom() {}

    /** Returns the space at which copies pause, on a disk of this size. */
    public static long bytes(long totalBytes) {
        return Math.min(MOST_BYTES, totalBytes / PARTS_OF_DISK);
    }

    /**
     * Returns how much more a plan may copy to a disk. It leaves twice the headroom, because logs
     * grow while they move.
     *
     * @param usableBytes free space above the reserve
     * @param incomingBytes what moves in progress still have to copy to it
     */
    public static long limitBytes(long totalBytes, long usableBytes, long incomingBytes) {
        return Math.max(0, usableBytes - incomingBytes - 2 * bytes(totalBytes));
    }

    /**
     * Returns whether copies have paused or are about to. They stop a little above the headroom,
     * when their next entries do not fit.
     *
     * @param usableBytes free space above the reserve
     */
    public static boolean isReached(long totalBytes, long usableBytes) {
        return usableBytes < bytes(totalBytes) * 3 / 2;
    }
}
