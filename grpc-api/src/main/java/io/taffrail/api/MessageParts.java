// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.common.base.Strings;
import com.google.common.primitives.Longs;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Defines how several small messages of a stream travel as the parts of one message of the same
 * type; see "Parts" at LogService. The receiver allows this with a header and not with a field,
 * because an older broker that forwards a stream would pass on a field that it does not understand.
 */
public final class MessageParts {
    /** Number of the field {@code parts} in every message that has it. */
    public static final int FIELD_NUMBER = 16;

    /** Largest message with parts. Beyond it, merging saves nothing. */
    public static final int MAX_BYTES = 256 << 10;

    /** Size from which a message is sent alone, because a part is copied once more. */
    public static final int MAX_PART_BYTES = 16 << 10;

    static final int TAG = FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("taffrail-parts", Metadata.ASCII_STRING_MARSHALLER);

    private MessageParts() {}

    /** Adds the header that allows messages with parts up to this size. */
    public static void allow(Metadata headers, int maxBytes) {
        headers.put(HEADER, Integer.toString(maxBytes));
    }

    /** Removes the header that allows parts. */
    public static void forbid(Metadata headers) {
        headers.discardAll(HEADER);
    }

    /** Returns request headers that allow responses with parts. */
    public static Metadata allowed() {
        Metadata headers = new Metadata();
        allow(headers, MAX_BYTES);
        return headers;
    }

    /** Returns how large a message with parts may be for the sender of the headers. 0: none. */
    public static int allowedBy(Metadata headers) {
        Long bytes = Longs.tryParse(Strings.nullToEmpty(headers.get(HEADER)));
        return bytes == null ? 0 : (int) Math.max(0, Math.min(bytes, MAX_BYTES));
    }

    /** Returns the space that a message of this size takes as a part. */
    public static int bytesAsPart(int messageBytes) {
        return CodedOutputStream.computeTagSize(FIELD_NUMBER)
                + CodedOutputStream.computeUInt32SizeNoTag(messageBytes)
                + messageBytes;
    }

    /** Writes the tag and the length that come before a part. */
    public static void writePrefix(int messageBytes, OutputStream target) throws IOException {
        byte[] prefix = new byte[bytesAsPart(messageBytes) - messageBytes];
        writePrefix(messageBytes, CodedOutputStream.newInstance(prefix));
        target.write(prefix);
    }

    /** Does the same with an encoder that the caller uses for many parts. */
    public static void writePrefix(int messageBytes, CodedOutputStream target) throws IOException {
        target.writeUInt32NoTag(TAG);
        target.writeUInt32NoTag(messageBytes);
    }
}
