// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the files of a journal aside under new names when it could not be replayed completely. The
 * node does not read them again, and only the operator deletes them.
 */
final class DamagedJournal {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedJournal.class);

    private DamagedJournal() {}

    /** Renames the journal's files, after its logs became suspect. Durable when it returns. */
    static void keep(FileSystem files, Path directory) throws IOException {
        Path journal = directory.resolve(JournalFile.FILE_NAME);
        if (!files.exists(journal)) {
            return;
        }
        int number = 1;
        while (files.exists(aside(journal, number))) {
            number++;
        }
        files.rename(journal, aside(journal, number));
        Path start = directory.resolve(JournalStart.FILE_NAME);
        if (files.exists(start)) {
            files.rename(start, aside(start, number));
        }
        files.syncDirectory(directory);
        LOG.warn(
                "kept the damaged journal as {}. The node does not read it again. Delete it when you no longer need its bytes",
                aside(journal, number));
    }

    private static Path aside(Path file, int number) {
        return file.resolveSibling(file.getFileName() + ".damaged-" + number);
    }
}
