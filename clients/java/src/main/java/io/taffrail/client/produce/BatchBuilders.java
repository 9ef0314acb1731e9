// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerSettings;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.Deque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.function.IntSupplier;

/**
 * Source of the memory in which a producer builds batches. Only partitions that fill their batches
 * use it again. If all did, each partition would in time hold the memory of a full batch, which
 * {@link BufferBudget} does not count. Thread-safe.
 */
final class BatchBuilders {
    private final ProducerSettings settings;
    private final IntSupplier partitionCount;
    private final Deque<RecordBatchBuilder> spares;

    /**
     * @param partitionCount returns the number of partitions to which the producer writes
     */
    BatchBuilders(ProducerSettings settings, IntSupplier partitionCount) {
        this.settings = settings;
        this.partitionCount = partitionCount;
        this.spares =
                new LinkedBlockingDeque<>(
                        Math.max(1, settings.maxBufferedBytes() / settings.batchBytes()));
    }

    /** Returns an empty builder for a partition whose last batch had this size. */
    RecordBatchBuilder take(int lastBytes) {
        RecordBatchBuilder spare = isLarge(lastBytes) ? spares.pollFirst() : null;
        if (spare != null) {
            return spare;
        }
        // Open batches are half-grown on average, so each can reach twice its share.
        long share = 2L * settings.maxBufferedBytes() / Math.max(1, partitionCount.getAsInt());
        int expected = Math.min(lastBytes + lastBytes / 2, settings.batchBytes());
        return new RecordBatchBuilder(settings.compression(), (int) Math.min(expected, share));
    }

    /** Called with a builder whose records will not be sent again. */
    void giveBack(RecordBatchBuilder builder) {
        if (isLarge(builder.payloadBytes())
                && builder.capacityBytes() <= 2L * settings.batchBytes()) {
            var unused = spares.offerFirst(builder.reset());
        }
    }

    private boolean isLarge(int bytes) {
        return bytes >= settings.batchBytes() / 2;
    }
}
