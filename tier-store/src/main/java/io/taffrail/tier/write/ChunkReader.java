// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.LockSupport;

/**
 * Reads a local log's batches for an upload to the object store. It reuses one buffer, so that an
 * upload leaves no garbage, and pauses between reads to spare the processor unless the upload is
 * urgent. For one thread.
 */
final class ChunkReader {
    /**
     * Pause of about four times the work. Without it, an upload takes a whole processor in bursts.
     */
    private static final long PAUSE_NANOS_PER_BYTE = 12;

    private final PartitionLog log;
    private final boolean isUrgent;
    private int bytesSincePause;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    ChunkReader(PartitionLog log, boolean isUrgent) {
        this.log = log;
        this.isUrgent = isUrgent;
    }

    /**
     * Returns whole entries as {@link PartitionLog#read} does. They are valid until the next call.
     */
    ByteBuffer read(long fromOffset, long endOffset, int maxBytes) throws IOException {
        pauseIfDue();
        LogReadResult result = log.read(fromOffset, endOffset, maxBytes);
        if (!(result instanceof LogSlice slice) || log.logEndOffset() < endOffset) {
            if (result instanceof LogSlice unneeded) {
                unneeded.close();
            }
            throw new IOException(
                    "the log of %s cannot be read at offset %d: %s"
                            .formatted(
                                    log.partition(),
                                    fromOffset,
                                    result instanceof LogReadResult.Damaged damaged
                                            ? damaged.damage()
                                            : "it has changed"));
        }
        try (slice) {
            if (buffer.capacity() < slice.bytes()) {
                buffer = ByteBuffer.allocate(slice.bytes());
            }
            slice.read(0, buffer.clear());
            bytesSincePause += slice.bytes();
            return buffer.flip();
        }
    }

    private void pauseIfDue() {
        if (bytesSincePause >= ChunkScan.CHUNK_BYTES / 2) {
            LockSupport.parkNanos(isUrgent ? 0 : bytesSincePause * PAUSE_NANOS_PER_BYTE);
            bytesSincePause = 0;
        }
    }
}
