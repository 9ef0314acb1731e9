// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.files.ResourceExhaustedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Names a range of bytes in a file, and copies it to another file within the given budget of disk
 * space. An empty range needs no file.
 */
public record FileRange(FileSystem files, Path path, long position, long endPosition) {
    private static final int CHUNK_BYTES = 256 << 10;

    /** Appends the bytes to {@code target}. */
    public void appendTo(LogFile target, BackgroundDiskBudget room) throws IOException {
        appendTo(target, room, LogFile::read);
    }

    private interface Reading {
        void read(LogFile source, long position, ByteBuffer target) throws IOException;
    }

    private void appendTo(LogFile target, BackgroundDiskBudget room, Reading reading)
            throws IOException {
        if (position == endPosition) {
            return;
        }
        try (LogFile source = files.open(path, OpenMode.READ)) {
            ByteBuffer chunk =
                    ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, endPosition - position));
            for (long at = position; at < endPosition; at += CHUNK_BYTES) {
                room.require(endPosition - at);
                reading.read(
                        source,
                        at,
                        chunk.clear().limit((int) Math.min(CHUNK_BYTES, endPosition - at)));
                target.write(target.size(), chunk.flip());
            }
        }
    }

    /**
     * Makes the bytes the contents of the file {@code copy}, as far as the disk can read them
     * ({@link BadSectors}). Durable when it returns. Leaves no file if there is no room for it.
     */
    public void saveAs(Path copy, BackgroundDiskBudget room) throws IOException {
        try (LogFile target = files.open(copy, OpenMode.CREATE)) {
            target.truncate(0);
            appendTo(target, room, BadSectors::read);
            target.force();
        } catch (ResourceExhaustedException e) {
            if (files.exists(copy)) {
                files.delete(copy);
            }
            throw e;
        }
        files.syncDirectory(copy.toAbsolutePath().getParent());
    }
}
