// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.zip.CRC32C;

/**
 * File that is written with the least possible work: a checksum and a write. It is the baseline for
 * the store. Closing it deletes the file.
 */
final class BareFile implements AutoCloseable {
    private final Path path;
    private final FileChannel channel;
    private final long forceDelayNanos;
    private final CRC32C crc = new CRC32C();
    private long checksums; // checked in close, so that the JIT compiler keeps them

    BareFile(Path path, Duration forceDelay) throws IOException {
        this.path = path;
        this.channel = FileChannel.open(path, CREATE_NEW, WRITE);
        this.forceDelayNanos = forceDelay.toNanos();
    }

    /** Appends a whole buffer, which must have an array. */
    void write(ByteBuffer bytes) throws IOException {
        crc.reset();
        crc.update(bytes.array(), bytes.arrayOffset(), bytes.limit());
        checksums |= crc.getValue();
        ByteBuffer rest = bytes.duplicate();
        while (rest.hasRemaining()) {
            channel.write(rest);
        }
    }

    void force() throws IOException {
        channel.force(false);
        SlowForceFileSystem.delay(forceDelayNanos);
    }

    @Override
    public void close() throws IOException {
        channel.close();
        Files.delete(path);
        if (checksums == 0) {
            throw new IllegalStateException("no checksum was computed");
        }
    }
}
