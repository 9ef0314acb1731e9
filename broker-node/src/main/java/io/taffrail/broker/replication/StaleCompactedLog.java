// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.segment.SegmentContext;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Marks and empties the directory of a compacted log that is left from an earlier assignment of the
 * partition to this broker (P22). No leader has kept tombstones for it meanwhile, so any of its
 * values may have been deleted. An empty file marks the log across restarts, until it is emptied or
 * elected. For one thread, while the log is closed.
 */
record StaleCompactedLog(FileSystem files, Path directory) {
    private static final String MARK = "former-assignment";

    boolean isMarked() throws IOException {
        return files.exists(directory.resolve(MARK));
    }

    /** Marks the log, if there is one. Durable when it returns. */
    void mark() throws IOException {
        if (files.exists(directory) && !isMarked()) {
            files.open(directory.resolve(MARK), FileSystem.OpenMode.CREATE).close();
            files.syncDirectory(directory);
        }
    }

    /** Makes the log that of the present assignment. Durable when it returns. */
    void unmark() throws IOException {
        files.delete(directory.resolve(MARK));
        files.syncDirectory(directory);
    }

    /**
     * Deletes the log's files. The mark stays, so this is repeated after a crash. Durable when it
     * returns.
     *
     * @param placedIndex the new assignment, which makes the names of the remaining files unique
     * @param mayBeLastCopy whether the entries stay for the operator, as {@code .removed}
     */
    void empty(long placedIndex, boolean mayBeLastCopy) throws IOException {
        for (Path file : files.list(directory)) {
            String name = file.getFileName().toString();
            if (name.equals(MARK)
                    || name.endsWith(SegmentContext.REMOVED_SUFFIX)
                    || files.isDirectory(file)) {
                continue;
            }
            boolean hasEntries =
                    name.endsWith(SegmentContext.LOG_SUFFIX)
                            || name.endsWith(SegmentContext.KEPT_SUFFIX);
            if (mayBeLastCopy && hasEntries) {
                files.rename(
                        file,
                        directory.resolve(
                                name + ".before-" + placedIndex + SegmentContext.REMOVED_SUFFIX));
            } else {
                files.delete(file);
            }
        }
        files.syncDirectory(directory);
    }
}
