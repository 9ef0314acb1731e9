// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Data directory of a broker. The broker itself reports the sizes; they are 0 while it does not
 * answer.
 *
 * @param directoryId UUID of the directory
 * @param path path on the broker's machine
 * @param totalBytes size of the file system
 * @param freeBytes free space in the file system
 * @param reserveBytes free space below which the broker becomes read-only
 * @param logBytes size of the logs
 */
public record DirectoryDescription(
        String directoryId,
        String path,
        State state,
        long totalBytes,
        long freeBytes,
        long reserveBytes,
        long logBytes,
        int replicaCount) {
    /** States of a data directory. */
    public enum State {
        UNKNOWN,
        /** In use. */
        ONLINE,
        /** Not in use, because a write or an fsync failed. */
        OFFLINE,
        /** Accepts no appends, because the free space is down to the reserve. */
        READ_ONLY
    }
}
