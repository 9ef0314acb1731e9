// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.cli.records.JsonRecordReader.InvalidRecordException;
import io.taffrail.console.values.MessageType;
import io.taffrail.console.values.PayloadFormatException;
import java.util.Optional;

/**
 * Holds the protobuf message types of a topic's keys and values, if the user named any, and encodes
 * JSON input as such messages.
 */
record RecordTypes(Optional<MessageType> key, Optional<MessageType> value) {
    static final RecordTypes NONE = new RecordTypes(Optional.empty(), Optional.empty());

    /** Returns the message for its JSON. Without a type, and for null, returns the argument. */
    static byte[] encode(String part, Optional<MessageType> type, byte[] json)
            throws InvalidRecordException {
        try {
            return type.isEmpty() || json == null ? json : type.get().fromJson(json);
        } catch (PayloadFormatException e) {
            throw new InvalidRecordException("the " + part + " is " + e.getMessage());
        }
    }
}
