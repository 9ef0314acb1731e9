// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.api.NewRecordTranslator;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Builds the record batches for one partition from records that a client has sent without a batch.
 * If another broker leads the partition, it builds the request that forwards them.
 *
 * @param request all records of the request
 * @param indexes returns the index in {@code request} of the n-th record for this partition
 * @param count number of records for this partition, at least 1
 * @param producer producer and sequence of the first record
 * @param undivided true if all records must go into one batch, even if it exceeds the limit.
 *     Compare-and-append needs this: a leader that fails could store only the first of several
 *     batches, and then the offset that the client expects would never match again
 * @param nowMs timestamp for records without one
 */
record PlainRecords(
        List<NewRecord> request,
        IntUnaryOperator indexes,
        int count,
        ProducerSequence producer,
        boolean undivided,
        long nowMs) {
    /** Upper bound for what a batch adds to a record: tag, length and timestamp delta. */
    private static final int RECORD_OVERHEAD_BYTES = 16;

    /**
     * Builds as few batches as the limit allows, usually one. The same records and the same limit
     * give the same batches, so that the log recognises a retry. After a change of the limit, the
     * records may be divided differently. If only a part was stored before, the log can then refuse
     * the rest with OUT_OF_ORDER_SEQUENCE. Records that must not be divided become one batch, which
     * the log refuses if it exceeds the limit.
     *
     * @param maxBatchBytes limit for an entry, header included
     * @throws RefusedException if a record cannot be stored
     */
    List<ProducedBatch> batches(int maxBatchBytes) throws RefusedException {
        if (undivided) {
            return List.of(batch(0, count));
        }
        List<ProducedBatch> batches = new ArrayList<>();
        add(0, count, maxBatchBytes, batches);
        return batches;
    }

    private void add(int from, int to, int maxBatchBytes, List<ProducedBatch> batches)
            throws RefusedException {
        int bytes = addIfItFits(batch(from, to), maxBatchBytes, batches);
        if (bytes > maxBatchBytes) {
            split(from, to, bytes, maxBatchBytes, batches);
        }
    }

    /** Returns only the size, so that a batch that is too large is garbage during its split. */
    private static int addIfItFits(
            ProducedBatch batch, int maxBatchBytes, List<ProducedBatch> batches) {
        if (batch.entryBytes() <= maxBatchBytes) {
            batches.add(batch);
        }
        return batch.entryBytes();
    }

    /** Splits records that take {@code bytes} as one batch, which exceeds the limit. */
    private void split(int from, int to, int bytes, int maxBatchBytes, List<ProducedBatch> batches)
            throws RefusedException {
        int records = to - from;
        if (records == 1) {
            throw tooLarge(from, bytes, maxBatchBytes);
        }
        int parts = Math.min(records, bytes / maxBatchBytes + 1);
        for (int part = 0; part < parts; part++) {
            int begin = from + (int) ((long) records * part / parts);
            int end = from + (int) ((long) records * (part + 1) / parts);
            add(begin, end, maxBatchBytes, batches);
        }
    }

    private ProducedBatch batch(int from, int to) throws RefusedException {
        // Sizes the buffer first, because growing it would take three times the memory.
        long bytes = 0;
        for (int i = from; i < to; i++) {
            bytes += request.get(indexes.applyAsInt(i)).getSerializedSize() + RECORD_OVERHEAD_BYTES;
        }
        RecordBatchBuilder batch =
                new RecordBatchBuilder(
                        Compression.NONE, (int) Math.min(bytes, RecordBatchLayout.MAX_ENTRY_BYTES));
        producer.plus(from).nameIn(batch);
        for (int i = from; i < to; i++) {
            int index = indexes.applyAsInt(i);
            try {
                NewRecordTranslator.appendTo(batch, request.get(index), nowMs);
            } catch (RefusedException e) {
                throw new RefusedException(
                        LogFailure.of(e.failure().error(), e.failure().message())
                                .inField(field(index)));
            }
        }
        return batch.view();
    }

    private RefusedException tooLarge(int at, int bytes, int maxBatchBytes) {
        return new RefusedException(
                LogFailure.of(
                                LogError.BATCH_TOO_LARGE,
                                "the record needs a batch of "
                                        + bytes
                                        + " bytes, but the topic allows at most "
                                        + maxBatchBytes)
                        .with("limit", maxBatchBytes)
                        .inField(field(indexes.applyAsInt(at))));
    }

    /** Returns the request with which another broker stores these records. */
    ProduceRequest.Builder toRequest() {
        ProduceRequest.Builder forwarded = ProduceRequest.newBuilder();
        for (int i = 0; i < count; i++) {
            forwarded.addRecords(request.get(indexes.applyAsInt(i)));
        }
        if (producer.producerId() != 0) {
            forwarded
                    .setBaseSequence(producer.sequence())
                    .getOpenBuilder()
                    .setProducerId(producer.producerId())
                    .setProducerEpoch(producer.producerEpoch());
        }
        return forwarded;
    }

    /** Returns a refusal of {@link #toRequest} with the record's index in the client's request. */
    LogFailure locate(LogFailure failure) {
        return failure.field().stream()
                .flatMapToInt(
                        path -> IntStream.range(0, count).filter(at -> field(at).equals(path)))
                .mapToObj(at -> failure.inField(field(indexes.applyAsInt(at))))
                .findFirst()
                .orElse(failure);
    }

    private static String field(int index) {
        return "records[" + index + "]";
    }
}
