// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

/** Names the ways in which the bytes of a record's key or value can be interpreted for display. */
public enum PayloadFormat {
    /** The message type if there is one. Otherwise text, field numbers or hex, whichever fits. */
    AUTO,
    TEXT,
    /** Protobuf by field numbers, without a schema. */
    FIELDS,
    /** Signed number of 2, 4 or 8 bytes, the highest first, as Kafka's serializers write it. */
    INTEGER,
    HEX
}
