// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.CorruptRecordsException;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Copies an encoded batch with another producer id, epoch and sequence, or splits it in two. The
 * original does not change.
 */
final class BatchCopies {
    private BatchCopies() {}

    /** Returns a batch with the same records, but another producer identity and sequence. */
    static ProducedBatch withProducer(
            ProducedBatch batch, ProducerIdentity identity, int sequence) {
        return ProducedBatch.builder()
                .compressionId(batch.compressionId())
                .flags(batch.flags())
                .lastOffsetDelta(batch.lastOffsetDelta())
                .recordCount(batch.recordCount())
                .baseTimestampMs(batch.baseTimestampMs())
                .maxTimestampMs(batch.maxTimestampMs())
                .producer(identity.id(), identity.epoch(), sequence)
                .records(batch.records())
                .build();
    }

    /**
     * Splits a batch into its first {@code middle} records and the rest. Sequences continue across
     * both.
     */
    static List<ProducedBatch> split(ProducedBatch batch, int middle) {
        Compression compression = Compression.byId(batch.compressionId()).orElseThrow();
        RecordCursor cursor = new RecordCursor(plain(batch, compression));
        RecordBatchBuilder builder = new RecordBatchBuilder(compression);
        ProducedBatch first = part(builder, cursor, batch, 0, middle);
        ProducedBatch second = part(builder, cursor, batch, middle, batch.recordCount());
        return List.of(first, second);
    }

    private static ProducedBatch part(
            RecordBatchBuilder builder,
            RecordCursor cursor,
            ProducedBatch batch,
            int from,
            int end) {
        builder.reset();
        for (int n = from; n < end && cursor.next(); n++) {
            builder.append(
                    batch.baseTimestampMs() + cursor.timestampDeltaMs(),
                    cursor.key(),
                    cursor.value(),
                    cursor.headers());
        }
        int sequence =
                batch.producerId() == 0
                        ? 0
                        : RecordBatchLayout.sequenceAfter(batch.baseSequence(), from);
        return builder.producer(batch.producerId(), batch.producerEpoch(), sequence).build();
    }

    private static ByteBuffer plain(ProducedBatch batch, Compression compression) {
        try {
            return compression.decompress(batch.records(), RecordBatchLayout.MAX_ENTRY_BYTES);
        } catch (CorruptRecordsException e) {
            throw new IllegalStateException("cannot decode a batch that this producer encoded", e);
        }
    }
}
