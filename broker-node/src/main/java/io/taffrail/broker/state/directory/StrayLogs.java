// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets aside, restores and deletes the strays of a data directory: the logs that the metadata no
 * longer assigns to this broker (P4). They are first renamed, not deleted, because newer metadata
 * may assign them here again. A stray is identified by the original name of its directory.
 * Thread-safe.
 */
final class StrayLogs {
    private static final Logger LOG = LoggerFactory.getLogger(StrayLogs.class);
    private static final String STRAY = StrayLog.SUFFIX;
    private static final String DELETED = ".deleted";

    private final FileSystem files;
    private final Path logs;
    private final Clock clock;
    private final Map<String, Long> sinceNanos = new LinkedHashMap<>();

    /** Renamed directories whose files must still be deleted. */
    private final Queue<Path> remains = new ConcurrentLinkedQueue<>();

    private StrayLogs(FileSystem files, Path logs, Clock clock) {
        this.files = files;
        this.logs = logs;
        this.clock = clock;
    }

    /** Finds the strays in {@code logs}, and finishes deletions that a crash interrupted. */
    static StrayLogs open(FileSystem files, Path logs, Clock clock) throws IOException {
        StrayLogs strays = new StrayLogs(files, logs, clock);
        for (Path entry : files.list(logs)) {
            String name = entry.getFileName().toString();
            if (name.endsWith(DELETED)) {
                strays.deleteTree(entry);
            } else if (name.endsWith(STRAY)) {
                strays.sinceNanos.put(
                        name.substring(0, name.length() - STRAY.length()), clock.nanoTime());
            }
        }
        return strays;
    }

    /**
     * Sets aside the closed log in {@code directory}. Durable when this returns, if there was a
     * file descriptor for the fsync. Otherwise a power failure may bring the log back. It is then
     * set aside again, or used if the metadata places it here by then.
     */
    synchronized void add(Path directory) throws IOException {
        String name = directory.getFileName().toString();
        check(
                logs.resolve(name).equals(directory),
                "cannot set aside %s, because it is not in %s",
                directory,
                logs);
        if (!files.exists(directory)) {
            return; // the log of a deleted topic, which another thread has removed meanwhile
        }
        check(
                !sinceNanos.containsKey(name),
                "cannot set aside %s, because there is a stray of it, which should have been"
                        + " restored",
                name);
        files.rename(directory, logs.resolve(name + STRAY));
        sinceNanos.put(name, clock.nanoTime());
        try {
            files.syncDirectory(logs);
        } catch (TooManyOpenFilesException e) {
            LOG.debug("set aside {}, but this is not durable yet", directory, e);
        }
    }

    /** Deletes the closed log in {@code directory} permanently. */
    void remove(Path directory) throws IOException {
        erase(doom(directory, directory.getFileName().toString()));
    }

    /** Renames a log before its files are deleted, so that half a log never comes back. */
    private synchronized Path doom(Path directory, String name) throws IOException {
        Path doomed = logs.resolve(name + DELETED);
        for (int number = 2; files.exists(doomed); number++) {
            doomed = logs.resolve(name + "." + number + DELETED);
        }
        files.rename(directory, doomed);
        return doomed;
    }

    /** Takes no lock, because that would delay the opening of other logs. */
    private void erase(Path doomed) throws IOException {
        try {
            files.syncDirectory(logs);
            if (files.exists(doomed)) {
                deleteTree(doomed);
            }
        } catch (IOException e) {
            remains.add(doomed);
            throw e;
        }
    }

    /**
     * Puts a stray back in its place. Returns false if there is none. Durable when this returns.
     */
    synchronized boolean restore(String name) throws IOException {
        if (!sinceNanos.containsKey(name)) {
            return false;
        }
        check(
                !files.exists(logs.resolve(name)),
                "cannot restore the stray of %s, because a new log was created before",
                name);
        files.rename(logs.resolve(name + STRAY), logs.resolve(name));
        sinceNanos.remove(name);
        files.syncDirectory(logs);
        return true;
    }

    /** Returns all strays, the latest last. */
    synchronized List<StrayLog> list() {
        long now = clock.nanoTime();
        return sinceNanos.entrySet().stream()
                .map(stray ->
                        new StrayLog(
                                logs.resolve(stray.getKey() + STRAY),
                                Duration.ofNanos(now - stray.getValue())))
                .toList();
    }

    /** Deletes the strays that are due, and returns them. Repeats deletions that have failed. */
    List<StrayLog> delete(Predicate<StrayLog> isDue) throws IOException {
        List<StrayLog> deleted = new ArrayList<>();
        synchronized (this) {
            for (StrayLog stray : list()) {
                if (isDue.test(stray)) {
                    if (files.exists(stray.directory())) { // otherwise an operator needed its room
                        remains.add(doom(stray.directory(), stray.logName()));
                    }
                    sinceNanos.remove(stray.logName());
                    deleted.add(stray);
                }
            }
        }
        for (Path doomed = remains.poll(); doomed != null; doomed = remains.poll()) {
            erase(doomed);
        }
        return deleted;
    }

    private void deleteTree(Path path) throws IOException {
        if (files.isDirectory(path)) {
            for (Path entry : files.list(path)) {
                deleteTree(entry);
            }
        }
        files.delete(path);
    }
}
