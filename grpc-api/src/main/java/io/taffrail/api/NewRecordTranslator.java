// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.BatchFullException;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.nio.ByteBuffer;

/**
 * Adds a record that a client sent as a single protobuf message, {@code NewRecord}, to a batch that
 * is being built.
 */
public final class NewRecordTranslator {
    private NewRecordTranslator() {}

    /**
     * Adds the record to the batch.
     *
     * @param nowMs time for a record without a timestamp
     * @throws RefusedException if the record cannot be added: {@code BATCH_TOO_LARGE} if the batch
     *     has no room for it, else {@code INVALID_BATCH}. The batch is then unchanged.
     */
    public static void appendTo(RecordBatchBuilder batch, NewRecord newRecord, long nowMs)
            throws RefusedException {
        long timestampMs = newRecord.hasTimestampMs() ? newRecord.getTimestampMs() : nowMs;
        ByteBuffer key = newRecord.hasKey() ? view(newRecord.getKey()) : null;
        ByteBuffer value = newRecord.hasValue() ? view(newRecord.getValue()) : null;
        try {
            batch.append(
                    timestampMs, key, value, HeaderTranslator.toModel(newRecord.getHeadersList()));
        } catch (BatchFullException e) {
            throw refused(LogError.BATCH_TOO_LARGE, batch, e);
        } catch (IllegalArgumentException e) {
            throw refused(LogError.INVALID_BATCH, batch, e);
        }
    }

    private static RefusedException refused(
            LogError error, RecordBatchBuilder batch, IllegalArgumentException why) {
        return new RefusedException(
                LogFailure.of(error, why.getMessage())
                        .inField("records[" + batch.recordCount() + "]"));
    }

    private static ByteBuffer view(ByteString bytes) {
        return bytes.asReadOnlyByteBuffer();
    }
}
