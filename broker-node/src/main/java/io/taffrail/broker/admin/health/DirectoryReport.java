// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.model.cluster.DirectoryId;
import java.nio.file.Path;
import java.util.List;

/**
 * Source of the state and disk usage of this broker's data directories. Returns the latest
 * measurement and never blocks.
 */
@FunctionalInterface
public interface DirectoryReport {
    /** Returns one entry for each directory. */
    List<Directory> directories();

    /**
     * State of a data directory.
     *
     * @param totalBytes size of the file system
     * @param freeBytes free space of the file system
     * @param reserveBytes free space below which the broker becomes read-only
     * @param logBytes size of all logs
     */
    record Directory(
            DirectoryId id,
            Path path,
            Use use,
            long totalBytes,
            long freeBytes,
            long reserveBytes,
            long logBytes) {
        /**
         * Returns this measurement without the space that the logs have taken since. Otherwise a
         * plan would count the room of a copy that has just ended as free.
         */
        public Directory afterGrowthTo(long presentLogBytes) {
            long left = Math.max(0, freeBytes - Math.max(0, presentLogBytes - logBytes));
            return new Directory(id, path, use, totalBytes, left, reserveBytes, presentLogBytes);
        }

        public Directory with(Use other) {
            return new Directory(id, path, other, totalBytes, freeBytes, reserveBytes, logBytes);
        }
    }

    /** Usability of a directory. */
    enum Use {
        ONLINE,
        /** A write or an fsync hangs. */
        SLOW,

        /** A write or an fsync failed. */
        OFFLINE,
        /** The free space is below the reserve. */
        READ_ONLY
    }
}
