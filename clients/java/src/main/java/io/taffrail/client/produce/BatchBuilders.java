// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerSettings;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Pools the builders in whose memory a producer builds its batches. Only partitions with large
 * batches get a used builder. If all did, each partition would in time hold the memory of a full
 * batch, which {@code BufferBudget} does not count. Thread-safe.
 */
final class BatchBuilders {
    /** Size from which a batch that is not full is likely to outlive a garbage collection. */
    private static final int LONG_LIVED_BYTES = 16 << 10;

    private final ProducerSettings settings;
    private final IntSupplier partitionCount;
    private final Deque<RecordBatchBuilder> spares = new ArrayDeque<>(); // guarded by this
    private long spareBytes; // guarded by this

    /**
     * @param partitionCount returns the number of partitions to which the producer writes
     */
    BatchBuilders(ProducerSettings settings, IntSupplier partitionCount) {
        this.settings = settings;
        this.partitionCount = partitionCount;
    }

    /** Returns an empty builder for a partition whose last batch had this size. */
    RecordBatchBuilder take(int lastBytes) {

        long share = share();
        int fullBytes = (int) Math.min(settings.batchBytes(), share);
        boolean busy = isLarge(lastBytes) || lastBytes >= Math.max(LONG_LIVED_BYTES, fullBytes / 4);
        RecordBatchBuilder spare = busy ? takeSpare() : null;
        if (spare != null && (isLarge(lastBytes) || spare.capacityBytes() <= share)) {
            return spare;
        }
        return new RecordBatchBuilder(
                settings.compression(),
                busy ? fullBytes : Math.min(lastBytes + lastBytes / 2, fullBytes),
                this::donorFor);
    }

    /** Open batches are half-grown on average, so each can reach twice its share of the buffer. */
    private long share() {
        return 2L * settings.maxBufferedBytes() / Math.max(1, partitionCount.getAsInt());
    }

    /** Returns a spare for a batch that turns out to be large, as at the start of a burst. */
    private synchronized Optional<RecordBatchBuilder> donorFor(int bytes) {
        RecordBatchBuilder spare = spares.peek();
        boolean fits =
                bytes >= LONG_LIVED_BYTES
                        && spare != null
                        && bytes <= spare.capacityBytes()
                        && spare.capacityBytes() <= share();
        return fits ? Optional.of(takeSpare()) : Optional.empty();
    }

    /** Called with a builder whose records will not be sent again. */
    void giveBack(RecordBatchBuilder builder) {
        if (isWorthKeeping(builder.payloadBytes())
                && builder.capacityBytes() <= 2L * settings.batchBytes()) {
            keep(builder.reset());
        }
    }

    private synchronized void keep(RecordBatchBuilder empty) {
        if (spareBytes + empty.capacityBytes() <= settings.maxBufferedBytes()) {
            spares.push(empty);
            spareBytes += empty.capacityBytes();
        }
    }

    /** Returns the newest spare, or null if there is none. */
    private synchronized RecordBatchBuilder takeSpare() {
        RecordBatchBuilder spare = spares.poll();
        spareBytes -= spare == null ? 0 : spare.capacityBytes();
        return spare;
    }

    private boolean isWorthKeeping(int bytes) {
        return bytes >= LONG_LIVED_BYTES || isLarge(bytes);
    }

    private boolean isLarge(int bytes) {
        return bytes >= settings.batchBytes() / 2;
    }
}
