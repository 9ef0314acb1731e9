// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.nio.ByteBuffer;

/**
 * Memory for the newest small appends of all logs. Readers at the tail get them from here, without
 * a system call and so without a thread that may wait for the disk. It is a ring: new appends
 * overwrite the oldest ones. Thread-safe.
 */
public final class TailBuffer {
    /** Largest append that is kept. For larger ones, the copy costs more than it saves. */
    static final int MAX_APPEND_BYTES = 64 << 10;

    private static final int CHUNK_BYTES = 256 << 10;

    // Guarded by this
    private final byte[][] chunks; // null until their first use
    private long end; // counts all laps

    /** Creates a buffer of about this size. It takes its memory as it fills. */
    public TailBuffer(long bytes) {
        chunks = new byte[Math.toIntExact(Math.max(1, bytes / CHUNK_BYTES))][];
    }

    /** Copies an append, whose buffers stay unchanged. Returns its position. */
    synchronized long add(ByteBuffer[] append, int bytes) {
        if (end % CHUNK_BYTES + bytes > CHUNK_BYTES) {
            end += CHUNK_BYTES - end % CHUNK_BYTES;
        }
        long position = end;
        if (chunks[chunkOf(position)] == null) {
            chunks[chunkOf(position)] = new byte[CHUNK_BYTES];
        }
        for (ByteBuffer part : append) {
            part.get(
                    part.position(),
                    chunks[chunkOf(position)],
                    (int) (end % CHUNK_BYTES),
                    part.remaining());
            end += part.remaining();
        }
        return position;
    }

    /** Returns whether the append at this position has not been overwritten. */
    synchronized boolean holds(long position) {
        return end - position <= (long) chunks.length * CHUNK_BYTES;
    }

    /** Copies an append to {@code target}. Returns false instead if it has been overwritten. */
    synchronized boolean read(long position, int bytes, ByteBuffer target) {
        if (!holds(position)) {
            return false;
        }
        target.put(chunks[chunkOf(position)], (int) (position % CHUNK_BYTES), bytes);
        return true;
    }

    private int chunkOf(long position) {
        return (int) (position / CHUNK_BYTES % chunks.length);
    }
}
