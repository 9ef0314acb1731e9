// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.taffrail.logstore.LogSlice;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Copies the bytes of a log slice into memory that a response can hold. Thread-safe. */
public interface EntrySource {
    /**
     * Returns all bytes of the slice. The caller releases them. Closes the slice as soon as the
     * bytes do not depend on it, also if reading fails.
     *
     * @throws io.taffrail.logstore.LogSlice.SliceRevokedException if the caller must read the log
     *     again
     */
    ByteBuf take(LogSlice slice) throws IOException;

    /** Returns an empty buffer of exactly this size. The caller releases it. */
    default ByteBuf allocate(int bytes) {
        return Unpooled.wrappedBuffer(new byte[bytes]).clear();
    }

    /** Returns a copy of entries that are in memory. The caller releases it. */
    default ByteBuf copyOf(ByteBuffer entries) {
        return allocate(entries.remaining()).writeBytes(entries.duplicate());
    }

    /** Returns a source that copies to the heap. */
    static EntrySource heap() {
        return slice -> {
            try (slice) {
                return Unpooled.wrappedBuffer(slice.copy());
            }
        };
    }

    /** Returns a source that reads once, into a direct buffer of {@code pool}. */
    static EntrySource direct(ByteBufAllocator pool) {
        return new EntrySource() {
            @Override
            public ByteBuf take(LogSlice slice) throws IOException {
                try (slice) {
                    ByteBuf bytes = allocate(slice.bytes());
                    boolean complete = false;
                    try {
                        ByteBuffer target = bytes.internalNioBuffer(0, slice.bytes());
                        slice.read(0, target);
                        bytes.writerIndex(slice.bytes());
                        complete = true;
                        return bytes;
                    } finally {
                        if (!complete) {
                            bytes.release();
                        }
                    }
                }
            }

            @Override
            public ByteBuf allocate(int bytes) {
                return pool.directBuffer(bytes, bytes);
            }
        };
    }
}
