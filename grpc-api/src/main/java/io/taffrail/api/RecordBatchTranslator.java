// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.ProducedBatch;

/**
 * Converts a producer's record batch between protobuf and the model. It does not look into the
 * records: {@code BatchValidator} decides whether a batch may be appended.
 */
public final class RecordBatchTranslator {
    private RecordBatchTranslator() {}

    /**
     * Reads the fields that a producer sets and ignores those that the leader sets. Does not copy
     * the records.
     *
     * @throws RefusedException if the batch has unknown fields, because storing the batch would
     *     drop them
     */
    public static ProducedBatch toModel(RecordBatch batch) throws RefusedException {
        if (!batch.getUnknownFields().asMap().isEmpty()) {
            throw new RefusedException(
                    LogFailure.of(
                                    LogError.UNSUPPORTED_FORMAT,
                                    "this version does not know the fields "
                                            + batch.getUnknownFields().asMap().keySet())
                            .inField("batches"));
        }
        ProducedBatch.Builder produced =
                ProducedBatch.builder()
                        .compressionId(batch.getCompressionValue())
                        .flags(batch.getFlags())
                        .lastOffsetDelta(batch.getLastOffsetDelta())
                        .recordCount(batch.getRecordCount())
                        .baseTimestampMs(batch.getBaseTimestampMs())
                        .maxTimestampMs(batch.getMaxTimestampMs())
                        .producerId(batch.getProducerId())
                        .producerEpoch(batch.getProducerEpoch())
                        .baseSequence(batch.getBaseSequence())
                        .records(ArrayView.of(batch.getRecords()));
        if (batch.hasCrc32C()) {
            produced.crc32c(batch.getCrc32C());
        }
        return produced.build();
    }

    /**
     * Returns a batch without the fields that the leader sets. Copies the records once, because
     * protobuf-java can only wrap accessible arrays.
     */
    public static RecordBatch toProto(ProducedBatch produced) {
        RecordBatch.Builder batch =
                RecordBatch.newBuilder()
                        .setCompressionValue(produced.compressionId())
                        .setFlags(produced.flags())
                        .setLastOffsetDelta(produced.lastOffsetDelta())
                        .setRecordCount(produced.recordCount())
                        .setBaseTimestampMs(produced.baseTimestampMs())
                        .setMaxTimestampMs(produced.maxTimestampMs())
                        .setProducerId(produced.producerId())
                        .setProducerEpoch(produced.producerEpoch())
                        .setBaseSequence(produced.baseSequence())
                        .setRecords(ByteString.copyFrom(produced.records()));
        produced.crc32c().ifPresent(batch::setCrc32C);
        return batch.build();
    }
}
