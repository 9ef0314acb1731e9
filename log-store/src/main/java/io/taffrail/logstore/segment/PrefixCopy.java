// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.files.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Truncates a segment file by copying its first bytes and renaming the copy over it, so that the
 * pages of the old file stay as they are. A crash leaves the old file or the new one, and perhaps
 * an unfinished copy, which crash recovery deletes.
 */
final class PrefixCopy {
    private static final int CHUNK_BYTES = 256 << 10;

    private PrefixCopy() {}

    /**
     * Replaces a file by its first {@code bytes}, durably. Returns false instead if the disk has no
     * room for the copy, because the truncation may be what makes room.
     */
    static boolean replace(SegmentContext context, Path path, LogFile old, long bytes)
            throws IOException {
        FileSystem files = context.files();
        Path copy = path.resolveSibling(path.getFileName() + SmallFile.UNFINISHED_SUFFIX);
        try (LogFile target = files.open(copy, OpenMode.CREATE)) {
            ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, bytes));
            for (long at = 0; at < bytes; at += CHUNK_BYTES) {
                context.room().require(bytes - at);
                chunk.clear().limit((int) Math.min(CHUNK_BYTES, bytes - at));
                old.read(at, chunk);
                target.write(at, chunk.flip());
            }
            target.force();
        } catch (DiskFullException e) {
            if (files.exists(copy)) {
                files.delete(copy);
            }
            return false;
        }
        files.rename(copy, path);
        files.syncDirectory(path.getParent());
        return true;
    }
}
