// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the open file of a segment, which its readers and its appender share. It counts its users,
 * and keeps the file open only while it has one. Thread-safe, but only one thread at a time may
 * call the methods for appends.
 */
final class SegmentFileHandle {
    private final FileSystem files;
    private final Path path;

    // Guarded by this
    private LogFile file; // null without users
    private final List<LogFile> superseded = new ArrayList<>(); // may still have readers
    private int users;
    private boolean heldForAppends; // the appender counts as a user
    private boolean retired;

    SegmentFileHandle(FileSystem files, Path path) {
        this.files = files;
        this.path = path;
    }

    /** Returns the file open for writing, and keeps it so until {@link #endAppends}. */
    LogFile forAppends(OpenMode mode) throws IOException {
        synchronized (this) {
            if (heldForAppends) {
                return file;
            }
        }
        // Without the lock, which an event loop takes to send a slice.
        LogFile opened = files.open(path, mode);
        synchronized (this) {
            supersedeBy(opened);
            users++;
            heldForAppends = true;
            return opened;
        }
    }

    /** Lets appends continue in another file that has taken this one's name. */
    void onReplaced() throws IOException {
        supersedeBy(files.open(path, OpenMode.READ_WRITE));
    }

    private synchronized void supersedeBy(LogFile opened) {
        if (file != null) {
            superseded.add(file);
        }
        file = opened;
    }

    void endAppends() {
        boolean held;
        synchronized (this) {
            held = heldForAppends;
            heldForAppends = false;
        }
        if (held) {
            release();
        }
    }

    /** Adds a reader. Returns false if the file is retired and closed. */
    synchronized boolean acquire() throws IOException {
        if (file == null) {
            if (retired) {
                return false;
            }
            file = files.open(path, OpenMode.READ);
        }
        users++;
        return true;
    }

    /** Returns the open file to one of its users. */
    synchronized LogFile current() {
        return file;
    }

    /** Removes a reader unless that would close the file. Returns whether it did. */
    synchronized boolean releaseUnlessLast() {
        if (users <= 1) {
            return false;
        }
        users--;
        return true;
    }

    void release() {
        List<LogFile> unused = List.of();
        synchronized (this) {
            check(users > 0, "%s was released more often than acquired", path);
            users--;
            if (users == 0) {
                superseded.add(file);
                unused = List.copyOf(superseded);
                superseded.clear();
                file = null;
            }
        }
        unused.forEach(SegmentFileHandle::closeQuietly);
    }

    /** Keeps readers from opening the file again once it is closed. */
    synchronized void retire() {
        retired = true;
    }

    private static void closeQuietly(LogFile file) {
        try {
            file.close();
        } catch (IOException e) {
            // Everything that must be durable was forced before, so a failed close loses nothing.
        }
    }
}
