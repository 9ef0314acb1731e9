// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.nio.ByteBuffer;

/**
 * Converts one record of a stored batch to the protobuf message {@code ConsumedRecord}, with its
 * absolute offset and timestamp.
 */
public final class ConsumedRecordTranslator {
    private ConsumedRecordTranslator() {}

    /**
     * Returns the record at the cursor's position. Copies key, value and headers, so that the
     * caller can reuse the buffers.
     *
     * @param entry buffer that holds the header of the cursor's entry, at {@code at}
     */
    public static ConsumedRecord toProto(ByteBuffer entry, int at, RecordCursor cursor) {
        ConsumedRecord.Builder consumed =
                ConsumedRecord.newBuilder()
                        .setOffset(RecordBatchLayout.baseOffset(entry, at) + cursor.offsetDelta())
                        .setLeaderEpoch(RecordBatchLayout.leaderEpoch(entry, at))
                        .setTimestampMs(
                                RecordBatchLayout.baseTimestampMs(entry, at)
                                        + cursor.timestampDeltaMs())
                        .setAppendTimeMs(RecordBatchLayout.appendTimeMs(entry, at));
        if (cursor.hasKey()) {
            consumed.setKey(ByteString.copyFrom(cursor.key()));
        }
        if (cursor.hasValue()) {
            consumed.setValue(ByteString.copyFrom(cursor.value()));
        }
        consumed.addAllHeaders(HeaderTranslator.toProto(cursor.headers()));
        return consumed.build();
    }
}
