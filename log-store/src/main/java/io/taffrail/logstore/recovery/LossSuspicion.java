// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Lists the reasons why a log may lack acknowledged records. Each reason is stored as an empty file
 * in the log's directory. Recovery reports the log as suspect until its owner has passed that on
 * (P17).
 */
public enum LossSuspicion {
    /** The replay of the journal may not have restored all records (P25). */
    JOURNAL_LOST("journal-lost", "records that were only in the journal may be lost"),
    /**
     * The log ends below the high watermark that it has stored with {@code flush=commit}, or has
     * lost every file that names its end.
     */
    END_LOST("end-lost", "committed records are missing at the end of the log"),
    TAIL_TRUNCATED("tail-truncated", "an earlier start has truncated a torn tail");

    private final String fileName;
    private final String meaning;

    LossSuspicion(String fileName, String meaning) {
        this.fileName = fileName;
        this.meaning = meaning;
    }

    /** Returns the note in a {@link RecoveryReport}. */
    public String meaning() {
        return meaning;
    }

    /** Returns the reasons that show a loss of durable bytes. Any power failure can tear a tail. */
    public static List<LossSuspicion> ofLosses() {
        return List.of(JOURNAL_LOST, END_LOST);
    }

    /** Returns the first of {@link #ofLosses} that a log's directory has. */
    public static Optional<LossSuspicion> lossIn(FileSystem files, Path directory)
            throws IOException {
        for (LossSuspicion each : ofLosses()) {
            if (each.isMarked(files, directory)) {
                return Optional.of(each);
            }
        }
        return Optional.empty();
    }

    /** Creates the file. Durable when it returns. */
    public void mark(FileSystem files, Path directory) throws IOException {
        files.open(directory.resolve(fileName), OpenMode.CREATE).close();
        files.syncDirectory(directory);
    }

    boolean isAmong(List<Path> names) {
        return names.stream().anyMatch(name -> name.endsWith(fileName));
    }

    public boolean isMarked(FileSystem files, Path directory) throws IOException {
        return files.exists(directory.resolve(fileName));
    }

    /** Deletes the files of all reasons. Durable when it returns. */
    public static void clear(FileSystem files, Path directory) throws IOException {
        for (LossSuspicion each : values()) {
            if (each.isMarked(files, directory)) {
                files.delete(directory.resolve(each.fileName));
                files.syncDirectory(directory);
            }
        }
    }
}
