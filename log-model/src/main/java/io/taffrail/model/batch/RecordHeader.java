// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Header of a record. It may have no value, which only {@link #hasValue()} and {@code equals}
 * distinguish from an empty one.
 *
 * @param value read-only; each call of {@link #value()} returns a view with its own position. Pass
 *     null for no value.
 */
public record RecordHeader(String key, ByteBuffer value) {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

    public RecordHeader {
        value = value == null ? null : value.asReadOnlyBuffer();
    }

    public static RecordHeader of(String key, byte[] value) {
        return new RecordHeader(key, ByteBuffer.wrap(value));
    }

    /** Returns a header without a value, which Kafka's clients read as null. */
    public static RecordHeader withoutValue(String key) {
        return new RecordHeader(key, null);
    }

    /** Returns whether the header has a value, even an empty one. */
    public boolean hasValue() {
        return value != null;
    }

    /** Returns the value, or an empty buffer if there is none. */
    @Override
    public ByteBuffer value() {
        return Objects.requireNonNullElse(value, EMPTY).duplicate();
    }
}
