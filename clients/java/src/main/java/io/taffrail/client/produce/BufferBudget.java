// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.RecordHeader;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Memory limit for the unacknowledged records of a producer. Waiting callers are served in order of
 * arrival. Thread-safe.
 */
final class BufferBudget {
    /** Estimated memory of a record besides its bytes: its future, lengths and tags. */
    private static final int OVERHEAD_BYTES = 64;

    private final int maxBytes;
    private final Duration maxBlock;
    private final Semaphore freeBytes;

    BufferBudget(int maxBytes, Duration maxBlock) {
        this.maxBytes = maxBytes;
        this.maxBlock = maxBlock;
        this.freeBytes = new Semaphore(maxBytes, true);
    }

    /** Returns the estimated memory of a record. */
    static long sizeOf(ProducerRecord record) {
        long bytes = OVERHEAD_BYTES;
        bytes += record.key() == null ? 0 : record.key().length;
        bytes += record.value() == null ? 0 : record.value().length;
        for (RecordHeader header : record.headers()) {
            bytes += 3L * header.key().length() + header.value().remaining() + OVERHEAD_BYTES;
        }
        return bytes;
    }

    /**
     * Reserves memory, and waits for it if that is necessary and allowed. Returns the reason if it
     * cannot be reserved, else empty.
     */
    Optional<TaffrailException> take(long bytes, boolean mayWait) {
        if (bytes > maxBytes) {
            return Optional.of(
                    TaffrailException.of(
                            LogError.BATCH_TOO_LARGE,
                            "a record needs "
                                    + bytes
                                    + " bytes of buffer, but maxBufferedBytes is "
                                    + maxBytes));
        }
        if (!mayWait) {
            return freeBytes.tryAcquire((int) bytes)
                    ? Optional.empty()
                    : Optional.of(full("is full, and the callback of a record cannot wait"));
        }
        try {
            boolean taken =
                    freeBytes.tryAcquire((int) bytes, maxBlock.toNanos(), TimeUnit.NANOSECONDS);
            return taken
                    ? Optional.empty()
                    : Optional.of(full("stayed full for " + maxBlock.toMillis() + " ms"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            if (freeBytes.tryAcquire((int) bytes)) {
                return Optional.empty(); // the semaphore throws even if it need not wait
            }
            return Optional.of(
                    new TaffrailException(
                            "interrupted while waiting for room in the producer's buffer",
                            null,
                            "CANCELLED",
                            Map.of(),
                            true,
                            e));
        }
    }

    private TaffrailException full(String state) {
        return new TaffrailException(
                "the producer's buffer of "
                        + maxBytes
                        + " bytes "
                        + state
                        + ": records are sent faster than the cluster acknowledges them",
                null,
                "RESOURCE_EXHAUSTED",
                Map.of(),
                true,
                null);
    }

    /** Returns whether every record is acknowledged or has failed. */
    boolean isUnused() {
        return freeBytes.availablePermits() == maxBytes;
    }

    boolean hasRoom(long bytes) {
        return freeBytes.availablePermits() >= bytes;
    }

    void giveBack(int bytes) {
        freeBytes.release(bytes);
    }

    int usedBytes() {
        return maxBytes - freeBytes.availablePermits();
    }
}
