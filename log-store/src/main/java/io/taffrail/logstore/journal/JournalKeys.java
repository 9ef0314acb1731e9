// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Hands out the keys with which logs label their records in the journal. A log may use a key only
 * if none of its records in the journal has it. That holds for a new key. It also holds for the key
 * from an earlier process at the log's first opening, because the journal starts empty.
 * Thread-safe.
 */
final class JournalKeys {
    private final Set<Path> unopened = new HashSet<>();
    private boolean anyOpened;
    private long highest;

    /** Called with the directories of all logs when the journal has been emptied at its start. */
    synchronized void started(List<Path> logs) {
        if (!anyOpened) {
            unopened.addAll(logs);
        }
    }

    /**
     * Notes that a log is being opened. Returns whether its key must come from an earlier process.
     */
    synchronized boolean opening(Path log) {
        anyOpened = true;
        return unopened.remove(log);
    }

    /** Keeps {@link #next} from returning this key. */
    synchronized void reserve(long key) {
        highest = Math.max(highest, key);
    }

    synchronized long next() {
        return ++highest;
    }
}
