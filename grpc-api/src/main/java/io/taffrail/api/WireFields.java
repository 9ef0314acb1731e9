// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Cursor over the outermost fields of an encoded message. Protobuf's own reader would first copy a
 * direct buffer to the heap. For one thread.
 */
final class WireFields {
    private final ByteBuffer message;
    private int position;

    /** Creates a cursor over the bytes from 0 to the limit. It does not change the buffer. */
    WireFields(ByteBuffer message) {
        this.message = message;
    }

    int position() {
        return position;
    }

    /** Reads the tag of the next field. Returns 0 at the end of the message. */
    int nextTag() throws IOException {
        if (position == message.limit()) {
            return 0;
        }
        long tag = varint();
        if (tag >>> Integer.SIZE != 0 || WireFormat.getTagFieldNumber((int) tag) == 0) {
            throw new IOException("a tag is invalid");
        }
        return (int) tag;
    }

    /** Moves past the value of a field. Returns its size without its length, or 0 for a varint. */
    @CanIgnoreReturnValue
    int skipValue(int tag) throws IOException {
        long bytes =
                switch (WireFormat.getTagWireType(tag)) {
                    case WireFormat.WIRETYPE_VARINT -> {
                        varint();
                        yield 0;
                    }
                    case WireFormat.WIRETYPE_FIXED32 -> Integer.BYTES;
                    case WireFormat.WIRETYPE_FIXED64 -> Long.BYTES;
                    case WireFormat.WIRETYPE_LENGTH_DELIMITED -> varint();
                    default -> throw new IOException("a field has a wire type that proto3 lacks");
                };
        if (bytes < 0 || bytes > message.limit() - position) {
            throw new IOException("a field is longer than its message");
        }
        position += (int) bytes;
        return (int) bytes;
    }

    @CanIgnoreReturnValue
    private long varint() throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && position < message.limit(); shift += 7) {
            byte next = message.get(position++);
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IOException("a number is incomplete or too long");
    }
}
