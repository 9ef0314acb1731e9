// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Splits a ProduceRequest into its batch and its other fields, so that the records are not copied.
 * This works only if the request ends with its only batch, in the stored layout. Protobuf parses
 * only the other fields, because it would copy records that are not in the same array. Immutable,
 * as long as the memory of the records is.
 */
public final class SplitRequest {
    private final byte[] fields; // ends with the header of the batch
    private final ReceivedMessage message; // of those fields
    private final ProducedBatch batch;

    /** Takes ownership of the bytes before the records. */
    SplitRequest(byte[] head, ProducedBatch batch) {
        this.fields = head;
        this.batch = batch;
        ByteBuffer bytes = ByteBuffer.wrap(head);
        RecordBatchLayout.putRecordsBytes(bytes, headerAt(), 0);
        this.message = new ReceivedMessage(bytes);
    }

    /** Splits a request. Returns empty if it has another form, or is malformed. */
    public static Optional<SplitRequest> of(ReceivedMessage request) {
        try {
            int at = request.headerBytes(field -> field == ProduceRequest.BATCHES_FIELD_NUMBER);
            ByteBuffer entry = request.viewFrom(at);
            if (entry.limit() < RecordBatchLayout.HEADER_BYTES
                    || !RecordBatchLayout.lengthIsCanonical(entry, 0)
                    || RecordBatchLayout.entryBytes(entry, 0) != entry.limit()) {
                return Optional.empty(); // usual for generated stubs, so without an exception
            }
            ProducedBatch batch = ProducedBatch.fromEntry(entry);
            return Optional.of(
                    new SplitRequest(
                            request.copyOfFirst(at + RecordBatchLayout.HEADER_BYTES), batch));
        } catch (IOException | RefusedException e) {
            return Optional.empty(); // the parser of the whole request decides
        }
    }

    private int headerAt() {
        return fields.length - RecordBatchLayout.HEADER_BYTES;
    }

    /** Returns the request as it would be if its batch had no bytes of records. */
    public ReceivedMessage fields() {
        return message;
    }

    public ProducedBatch batch() {
        return batch;
    }

    public int recordsBytes() {
        return batch.entryBytes() - RecordBatchLayout.HEADER_BYTES;
    }

    /** Returns a copy of the field {@code batches} as it was sent, with the sender's checksum. */
    public ByteString copyOfBatch() {
        byte[] copy = new byte[batch.entryBytes()];
        ByteBuffer entry = ByteBuffer.wrap(copy);
        entry.put(fields, headerAt(), RecordBatchLayout.HEADER_BYTES).put(batch.records());
        RecordBatchLayout.putRecordsBytes(entry, 0, recordsBytes());
        return UnsafeByteOperations.unsafeWrap(copy);
    }
}
