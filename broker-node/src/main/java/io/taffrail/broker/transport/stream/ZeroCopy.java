// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.taffrail.logstore.LogSlice;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sending of entries from the page cache to a socket, without reading them into the process (P26).
 * Also counts the bytes of entries that take this way, and those that are copied. Thread-safe.
 */
public final class ZeroCopy {
    /** Smallest run that is sent from its file. A smaller one costs less as a copy. */
    public static final int MIN_BYTES = 64 << 10;

    /** Time after which entries that a receiver has not taken are read into memory. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    /** File that discards what it gets. Without one, all entries are copied. */
    private static final Optional<WritableByteChannel> NOWHERE = openNowhere();

    private final ByteBufAllocator pool;
    private final Executor readers;
    private final ScheduledExecutorService timer;
    private final LongAdder bytesFromFiles = new LongAdder();
    private final LongAdder copiedBytes = new LongAdder();

    /**
     * @param readers threads that may wait for the disk
     */
    public ZeroCopy(ByteBufAllocator pool, Executor readers, ScheduledExecutorService timer) {
        this.pool = pool;
        this.readers = readers;
        this.timer = timer;
    }

    private static Optional<WritableByteChannel> openNowhere() {
        if (System.getProperty("os.name").startsWith("Mac")) {
            // Its sendfile takes only sockets, and a write to /dev/null loads no mapped page.
            return Optional.of(Channels.newChannel(OutputStream.nullOutputStream()));
        }
        try {
            return Optional.of(FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the headers of a slice, or empty if it should be copied. May wait for the disk. */
    public Optional<EntryHeaders> headersOf(LogSlice slice) throws IOException {
        return slice.bytes() < MIN_BYTES || NOWHERE.isEmpty()
                ? Optional.empty()
                : EntryHeaders.of(slice);
    }

    /**
     * Returns a buffer that stands for the first {@code bytes} of a slice, and closes the slice
     * when it is released. Only for a stream that {@linkplain ServerStream#sendsFiles sends files}.
     * May wait for the disk.
     */
    public ByteBuf take(LogSlice slice, int bytes) throws IOException {
        cache(slice, bytes);
        FileEntries entries = new FileEntries(pool, slice, bytes, readers);
        Future<?> loading =
                timer.schedule(
                        () -> readers.execute(entries::load),
                        PATIENCE.toNanos(),
                        TimeUnit.NANOSECONDS);
        entries.onRelease(() -> loading.cancel(false));
        return entries;
    }

    /** Brings the pages into the cache without a copy. The event loop must find them there. */
    private static void cache(LogSlice slice, int bytes) throws IOException {
        try {
            for (int at = 0; at < bytes; ) {
                at += (int) slice.transferTo(at, bytes - at, NOWHERE.orElseThrow());
            }
        } catch (IOException e) {
            // Only a read lets the log find its damage. A transfer may fail because of its target.
            var _ = slice.copy();
            throw e;
        }
    }

    /** Returns whether a buffer comes from {@link #take}. */
    public static boolean isInFile(ByteBuf entries) {
        return entries instanceof FileEntries;
    }

    /** Called with the entries of each response to a consumer or a follower. */
    public void count(ByteBuf entries) {
        (isInFile(entries) ? bytesFromFiles : copiedBytes).add(entries.readableBytes());
    }

    public long bytesFromFiles() {
        return bytesFromFiles.sum();
    }

    public long copiedBytes() {
        return copiedBytes.sum();
    }
}
