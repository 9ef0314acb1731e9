// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Empty file {@code journal-lost} in a log's directory. It means that the replay of the journal may
 * not have restored all acknowledged records (P25). Recovery then reports the log as suspect.
 */
public final class JournalLoss {
    public static final String FILE_NAME = "journal-lost";

    private JournalLoss() {}

    /** Creates the file. Durable when it returns. */
    public static void mark(FileSystem files, Path directory) throws IOException {
        files.open(directory.resolve(FILE_NAME), OpenMode.CREATE).close();
        files.syncDirectory(directory);
    }

    static boolean isMarked(FileSystem files, Path directory) throws IOException {
        return files.exists(directory.resolve(FILE_NAME));
    }

    /** Deletes the file. Durable when it returns. */
    static void unmark(FileSystem files, Path directory) throws IOException {
        files.delete(directory.resolve(FILE_NAME));
        files.syncDirectory(directory);
    }
}
