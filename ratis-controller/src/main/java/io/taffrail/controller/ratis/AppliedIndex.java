// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File with the index of the last entry that this member has applied. Ratis takes a log that has
 * lost its end for a complete one, and a single controller would then forget topics and rules.
 *
 * <p>Ratis applies an entry only after this member has forced it. So the file need not be forced:
 * it may claim too little, but never too much. It has the index in 8 bytes and their CRC-32C in 4,
 * both big-endian. Thread-safe.
 */
final class AppliedIndex implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(AppliedIndex.class);
    private static final String FILE_NAME = "applied-index";
    private static final int BYTES = Long.BYTES + Integer.BYTES;

    private final FileChannel file;
    private long index;

    private AppliedIndex(FileChannel file, long index) {
        this.file = file;
        this.index = index;
    }

    /** Opens or creates the file in the folder of a Raft group. */
    static AppliedIndex open(Path group) throws IOException {
        long index = read(group);
        return new AppliedIndex(
                FileChannel.open(
                        group.resolve(FILE_NAME),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE),
                index);
    }

    /** Returns the stored index, or -1 if the file is missing or damaged. */
    static long read(Path group) throws IOException {
        try {
            ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(group.resolve(FILE_NAME)));
            return stored.limit() == BYTES && stored.equals(encode(stored.getLong(0)))
                    ? stored.getLong(0)
                    : -1;
        } catch (NoSuchFileException e) {
            return -1;
        }
    }

    /** Stores a higher index. A failure leaves the former one, which is still true. */
    synchronized void raise(long applied) {
        if (applied > index) {
            try {
                file.write(encode(applied), 0);
                index = applied;
            } catch (IOException e) {
                LOG.debug("cannot store the index of the last applied entry", e);
            }
        }
    }

    private static ByteBuffer encode(long index) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(index);
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.array(), 0, Long.BYTES);
        return bytes.putInt((int) checksum.getValue()).flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
