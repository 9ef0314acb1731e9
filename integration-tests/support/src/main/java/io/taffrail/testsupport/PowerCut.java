// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

/**
 * Effects of a power cut on changes that were not forced. Forced changes always survive.
 *
 * <p>Changes to a directory that was not synced: {@link #DROP_ALL_UNSYNCED} keeps none, and {@link
 * #KEEP_ALL} keeps all. Every other kind keeps the first ones, up to a random point in each
 * directory.
 */
public enum PowerCut {
    /** Keeps no changes. */
    DROP_ALL_UNSYNCED,
    /** Keeps all changes, as if the disk had written them in time. */
    KEEP_ALL,
    /**
     * Decides for each sector of 512 bytes: it is as it was forced, as it was last written, or in a
     * state between. The size may or may not include sectors that were dropped. Those contain
     * zeros.
     */
    KEEP_RANDOM_SECTORS,
    /**
     * Keeps all changes except the end of each file's last write, which is torn at a random byte or
     * sector. The size may include the missing bytes, which then are zeros.
     */
    TORN_LAST_WRITE,
    /**
     * Keeps the first changes, up to a random point. All files have the same point, or each has its
     * own.
     */
    KEEP_PREFIX,
    /** Keeps some random writes and truncations completely, and drops the others. */
    REORDER,
    /** Keeps the sizes but not the written bytes. Where a file has grown, it contains zeros. */
    SIZE_WITHOUT_BYTES,
    /**
     * Keeps the sizes. Where a file has grown, it contains random bytes, like blocks that belonged
     * to another file before.
     */
    GARBAGE_TAIL,
}
