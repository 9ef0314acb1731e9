// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;

/**
 * Holds a Kafka producer's batch after its conversion to Taffrail's format, which needs about four
 * bytes more for each record header. It compresses the batch if only the conversion made it too
 * large for its topic.
 *
 * @param sentBytes its size in Kafka's format
 */
public record ConvertedBatch(ProducedBatch batch, int sentBytes) {
    /** Offset and length of a batch, by which Kafka's default limit is above Taffrail's. */
    private static final int PREFIX_BYTES = 12;

    /**
     * Returns the batch for a topic with this limit. Compresses it if only the conversion made it
     * too large, because librdkafka and franz-go fill their batches, and do not split a refused
     * one. All consumers can read gzip.
     */
    ProducedBatch within(int maxBytes) {
        if (batch.entryBytes() <= maxBytes
                || sentBytes - PREFIX_BYTES > maxBytes
                || batch.compressionId() != Compression.NONE.id()) {
            return batch;
        }
        return batch.toBuilder()
                .compression(Compression.GZIP)
                .records(Compression.GZIP.compress(batch.records()))
                .build();
    }
}
