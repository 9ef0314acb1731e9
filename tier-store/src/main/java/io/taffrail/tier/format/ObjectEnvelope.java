// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.format;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.taffrail.logstore.files.Checksum;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Wraps a protobuf message for the object store in a magic number, a format version and a checksum.
 * Numbers are big-endian. Pure.
 *
 * <pre>4 magic   4 version   message   4 CRC-32C of everything before</pre>
 */
public record ObjectEnvelope(int magic, int version) {
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    public byte[] encode(MessageLite message) {
        ByteBuffer bytes =
                ByteBuffer.allocate(HEADER_BYTES + message.getSerializedSize() + Integer.BYTES);
        bytes.putInt(magic).putInt(version).put(message.toByteArray());
        return bytes.putInt(Checksum.of(bytes.duplicate().flip())).array();
    }

    /** Returns whether the bytes have this magic and match the checksum at their end. */
    public boolean isIntact(ByteBuffer bytes) {
        return bytes.limit() >= HEADER_BYTES + Integer.BYTES
                && bytes.getInt(0) == magic
                && checksumOf(bytes) == Checksum.of(bytes.slice(0, bytes.limit() - Integer.BYTES));
    }

    static int checksumOf(ByteBuffer bytes) {
        return bytes.getInt(bytes.limit() - Integer.BYTES);
    }

    /** Reads intact bytes. Returns empty if they have another version. */
    public <T> Optional<T> decode(ByteBuffer bytes, Parser<T> parser)
            throws InvalidProtocolBufferException {
        return bytes.getInt(Integer.BYTES) == version
                ? Optional.of(
                        parser.parseFrom(
                                bytes.slice(
                                        HEADER_BYTES,
                                        bytes.limit() - HEADER_BYTES - Integer.BYTES)))
                : Optional.empty();
    }
}
