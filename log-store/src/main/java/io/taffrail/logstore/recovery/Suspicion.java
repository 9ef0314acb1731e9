// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Reasons why a log may lack acknowledged records. Each has an empty file in the log's directory.
 * Recovery reports the log as suspect until its owner has passed that on (P17).
 */
public enum Suspicion {
    /** The replay of the journal may not have restored all records (P25). */
    JOURNAL_LOST("journal-lost", "records that were only in the journal may be lost"),
    TAIL_TRUNCATED("tail-truncated", "an earlier start has truncated a torn tail");

    private final String fileName;
    private final String meaning;

    Suspicion(String fileName, String meaning) {
        this.fileName = fileName;
        this.meaning = meaning;
    }

    /** Returns the note in a {@link RecoveryReport}. */
    public String meaning() {
        return meaning;
    }

    /** Creates the file. Durable when it returns. */
    public void mark(FileSystem files, Path directory) throws IOException {
        files.open(directory.resolve(fileName), OpenMode.CREATE).close();
        files.syncDirectory(directory);
    }

    public boolean isMarked(FileSystem files, Path directory) throws IOException {
        return files.exists(directory.resolve(fileName));
    }

    /** Deletes the files of all reasons. Durable when it returns. */
    public static void clear(FileSystem files, Path directory) throws IOException {
        for (Suspicion each : values()) {
            if (each.isMarked(files, directory)) {
                files.delete(directory.resolve(each.fileName));
                files.syncDirectory(directory);
            }
        }
    }
}
