// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/**
 * Defines the protobuf tags of the records inside a batch, and builds the errors for records that
 * are encoded wrongly. {@code RecordCursor} and {@code RecordStreamWalker} read the known tags in
 * ascending order, and call this class for the first tag that does not fit.
 */
enum RecordFields {
    RECORDS("Records", 1),
    RECORD("Record", 5),
    HEADER("Header", 2);

    static final byte RECORDS_TAG = 0x0A;
    static final byte KEY_TAG = 0x0A;
    static final byte VALUE_TAG = 0x12;
    static final byte HEADERS_TAG = 0x1A;
    static final byte TIMESTAMP_DELTA_TAG = 0x20;
    static final byte OFFSET_DELTA_TAG = 0x28;
    static final byte HEADER_KEY_TAG = 0x0A;
    static final byte HEADER_VALUE_TAG = 0x12;

    private final String message;
    private final int highestField;

    RecordFields(String message, int highestField) {
        this.message = message;
        this.highestField = highestField;
    }

    /** Returns the reason why a tag is invalid at {@code position} of the payload. */
    MalformedRecordsException unexpected(long tag, long position) {
        long field = tag >>> 3;
        int wireType = (int) tag & 7;
        boolean hasWireType = wireType <= 2 || wireType == 5; // 3, 4: groups; 6, 7: undefined
        if (field == 0 || tag >>> 32 != 0 || !hasWireType) {
            return invalid("records", "tag " + tag + " is invalid", position);
        }
        if (field <= highestField) {
            return invalid(
                    "records",
                    "field "
                            + field
                            + " of "
                            + message
                            + " is out of order, duplicate, or has the wrong wire type "
                            + wireType,
                    position);
        }
        return refused(
                LogError.UNSUPPORTED_FORMAT,
                "records",
                "field " + field + " of " + message + " is unknown",
                position);
    }

    static MalformedRecordsException cutShort(long position) {
        return invalid("records", "a field runs past the end of its message", position);
    }

    static MalformedRecordsException varintTooLong(long position) {
        return invalid("records", "a varint or a length is too large", position);
    }

    static MalformedRecordsException varintNotMinimal(long position) {
        return invalid("records", "a varint does not have its shortest form", position);
    }

    static MalformedRecordsException headerKeyNotUtf8(long position) {
        return invalid("headers", "the key of a header is not valid UTF-8", position);
    }

    static MalformedRecordsException offsetDeltaNotAscending(
            long delta, int before, long position) {
        return invalid(
                "offset_delta",
                "offset_delta " + delta + " is not above " + before + " or exceeds 31 bits",
                position);
    }

    static MalformedRecordsException countDiffers(int expected, int found) {
        return new MalformedRecordsException(
                LogFailure.of(
                                LogError.INVALID_BATCH,
                                "is " + expected + ", but the batch has " + found + " records")
                        .inField("record_count"));
    }

    private static MalformedRecordsException invalid(String field, String what, long position) {
        return refused(LogError.INVALID_BATCH, field, what, position);
    }

    private static MalformedRecordsException refused(
            LogError error, String field, String what, long position) {
        return new MalformedRecordsException(
                LogFailure.of(error, what + ", at byte " + position + " of the payload")
                        .inField(field));
    }
}
