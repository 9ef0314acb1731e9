// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import io.taffrail.logstore.LogSlice;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Buffer that stands for entries in a segment file, and contains no bytes. It passes through gRPC's
 * framer and HTTP/2 like any other, until {@link FileRegions} lets the kernel send the file. Its
 * bytes can be written to a stream; every other access throws. Thread-safe apart from its indexes.
 */
final class FileEntries extends UnpooledHeapByteBuf {
    private final LogSlice slice;
    private final int bytes;
    private final Executor readers;

    // Guarded by this
    private ByteBuf loaded; // null while the bytes are only in the file
    private final List<Runnable> onRelease = new ArrayList<>();
    private boolean released;
    private boolean isLoading; // then the slice may be locked by a read that hangs

    /**
     * Takes ownership of a slice, of which it stands for the first {@code bytes}.
     *
     * @param readers threads that may wait for the disk
     */
    FileEntries(ByteBufAllocator pool, LogSlice slice, int bytes, Executor readers) {
        super(pool, new byte[0], bytes);
        this.slice = slice;
        this.bytes = bytes;
        this.readers = readers;
        writerIndex(bytes);
    }

    @Override
    public int capacity() {
        return bytes;
    }

    @Override
    public boolean hasArray() {
        return false;
    }

    @Override
    public ByteBuf getBytes(int index, ByteBuf target, int targetIndex, int length) {
        throw new UnsupportedOperationException("these bytes are in a file");
    }

    @Override
    public ByteBuf getBytes(int index, OutputStream target, int length) throws IOException {
        if (target instanceof FileRegions.Splitter splitter) {
            splitter.add(new Region(index, length));
        } else {
            WritableByteChannel channel = Channels.newChannel(target);
            for (int sent = 0; sent < length; ) {
                sent += (int) transferTo(index + sent, length - sent, channel);
            }
        }
        return this;
    }

    private long transferTo(int from, int length, WritableByteChannel target) throws IOException {
        synchronized (this) {
            if (loaded != null) {
                return target.write(loaded.nioBuffer(from, length));
            }
            return slice.transferTo(from, length, target);
        }
    }

    /** Runs an action once the transport has written or dropped the bytes. */
    synchronized void onRelease(Runnable action) {
        onRelease.add(action);
    }

    /**
     * Reads the bytes into memory and closes the slice. Called for a receiver that is slow: its
     * pages could leave the cache, and it must not keep a deleted segment on the disk. Blocks.
     */
    void load() {
        synchronized (this) {
            if (released) {
                return;
            }
            isLoading = true;
        }
        ByteBuf copy = Unpooled.EMPTY_BUFFER;
        try {
            copy = alloc().directBuffer(bytes, bytes);
            slice.read(0, copy.internalNioBuffer(0, bytes));
            if (keep(copy.writerIndex(bytes))) {
                copy = Unpooled.EMPTY_BUFFER;
                slice.close();
            }
        } catch (IOException | OutOfMemoryError e) {
            // The transfer from the file may still succeed. If not, it closes the connection.
        } finally {
            copy.release();
        }
    }

    private synchronized boolean keep(ByteBuf copy) {
        loaded = released ? null : copy;
        return !released;
    }

    @Override
    protected void deallocate() {
        boolean mayCloseHere;
        synchronized (this) {
            mayCloseHere = !isLoading;
            released = true;
            if (loaded != null) {
                loaded.release();
                loaded = null;
            }
        }
        onRelease.forEach(Runnable::run);
        if (mayCloseHere && slice.tryClose()) {
            return;
        }
        try {
            readers.execute(slice::close); // the last close of a deleted file frees its blocks
        } catch (RejectedExecutionException e) {
            slice.close();
        }
    }

    /** Part of the entries that one frame carries. */
    private final class Region extends AbstractReferenceCounted implements FileRegion {
        private final int from;
        private final int length;
        private int transferred;

        Region(int from, int length) {
            this.from = from;
            this.length = length;
            FileEntries.this.retain();
        }

        @Override
        public long position() {
            return 0;
        }

        @Override
        public long count() {
            return length;
        }

        @Override
        public long transferred() {
            return transferred;
        }

        @Override
        @Deprecated
        @SuppressWarnings("InlineMeSuggester")
        public long transfered() {
            return transferred;
        }

        @Override
        public long transferTo(WritableByteChannel target, long position) throws IOException {
            long sent =
                    FileEntries.this.transferTo(
                            from + (int) position, length - (int) position, target);
            transferred += (int) sent;
            return sent;
        }

        @Override
        protected void deallocate() {
            FileEntries.this.release();
        }

        @Override
        public FileRegion retain() {
            return retain(1);
        }

        @Override
        public FileRegion retain(int increment) {
            super.retain(increment);
            return this;
        }

        @Override
        public FileRegion touch() {
            return this;
        }

        @Override
        public FileRegion touch(Object hint) {
            return this;
        }
    }
}
