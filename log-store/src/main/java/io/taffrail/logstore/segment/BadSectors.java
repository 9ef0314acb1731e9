// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * Reads that step over the parts of a file which the disk cannot return. Such bytes read as 0xFF,
 * so they fail their checksum like any other damage. Zeros would look like a sector that was never
 * written (P17).
 */
public final class BadSectors {
    /** Linux fails the read of a whole page if one of its sectors is bad. */
    private static final int PAGE_BYTES = 4096;

    /** First position that a read could not return, and the error of the disk. */
    public record Failure(long position, IOException cause) {}

    private BadSectors() {}

    /**
     * Reads like {@link LogFile#read}. After an error of the disk, it reads each page again by
     * itself. Returns the first page that has failed twice.
     */
    public static Optional<Failure> read(LogFile file, long position, ByteBuffer target)
            throws IOException {
        int start = target.position();
        if (attempt(file, position, target).isEmpty()) {
            return Optional.empty();
        }
        target.position(start);
        Optional<Failure> first = Optional.empty();
        long end = Math.min(position + target.remaining(), file.size());
        for (long at = position; at < end; at += PAGE_BYTES - at % PAGE_BYTES) {
            ByteBuffer page =
                    ByteBuffer.allocate((int) Math.min(PAGE_BYTES - at % PAGE_BYTES, end - at));
            Optional<Failure> failure = attempt(file, at, page);
            if (failure.isPresent()) {
                Arrays.fill(page.array(), (byte) 0xFF);
                first = first.or(() -> failure);
            }
            target.put(page.clear());
        }
        return first;
    }

    private static Optional<Failure> attempt(LogFile file, long position, ByteBuffer target)
            throws IOException {
        try {
            file.read(position, target);
            return Optional.empty();
        } catch (IOException e) {
            if (!isErrorOfDisk(e)) {
                throw e;
            }
            return Optional.of(new Failure(position, e));
        }
    }

    /**
     * Returns whether the system has failed a read. The JDK has no type for that, but all other
     * causes have one, such as a closed channel.
     */
    public static boolean isErrorOfDisk(IOException e) {
        return e.getClass() == IOException.class;
    }
}
