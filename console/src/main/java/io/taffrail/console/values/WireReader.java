// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a protobuf value, and the messages nested in it, into fields without knowing their schema.
 * It limits the size, the depth and the total number of fields, because two bytes on the wire can
 * take hundreds as objects. For one thread.
 */
final class WireReader {
    static final int MAX_BYTES = 4 << 20;
    static final int MAX_FIELDS = 100_000;
    static final int MAX_DEPTH = 32;

    /** Field on the wire. It has either bits or bytes, as its type says. */
    record Field(int number, int type, long bits, ByteString bytes) {}

    private int left = MAX_FIELDS;

    /** Returns the fields of a message, without copying their bytes. */
    List<Field> read(ByteString message, int depth) throws PayloadFormatException {
        if (message.size() > MAX_BYTES) {
            throw new PayloadFormatException("it is larger than 4 MiB");
        }
        if (depth > MAX_DEPTH) {
            throw new PayloadFormatException(
                    "it is nested more than " + MAX_DEPTH + " levels deep");
        }
        if (depth == 0 && !message.isEmpty() && message.byteAt(0) == 0) {
            throw new PayloadFormatException(
                    "it begins with a zero byte, such as the prefix of a schema registry");
        }
        List<Field> fields = new ArrayList<>();
        CodedInputStream in = message.newCodedInput();
        in.enableAliasing(true);
        try {
            while (!in.isAtEnd()) {
                count();
                fields.add(next(in));
            }
        } catch (IOException e) {
            throw malformed();
        }
        return fields;
    }

    private static Field next(CodedInputStream in) throws IOException, PayloadFormatException {
        long tag = in.readRawVarint64();
        int number = WireFormat.getTagFieldNumber((int) tag);
        int type = WireFormat.getTagWireType((int) tag);
        if (number == 0 || tag >>> Integer.SIZE != 0) {
            throw malformed();
        }
        return type == WireFormat.WIRETYPE_LENGTH_DELIMITED
                ? new Field(number, type, 0, in.readBytes())
                : new Field(number, type, bits(in, type), ByteString.EMPTY);
    }

    private static long bits(CodedInputStream in, int type)
            throws IOException, PayloadFormatException {
        return switch (type) {
            case WireFormat.WIRETYPE_VARINT -> in.readRawVarint64();
            case WireFormat.WIRETYPE_FIXED32 -> in.readRawLittleEndian32();
            case WireFormat.WIRETYPE_FIXED64 -> in.readRawLittleEndian64();
            case WireFormat.WIRETYPE_START_GROUP ->
                    throw new PayloadFormatException(
                            "it is no protobuf, or has a field of the kind group");
            default -> throw malformed();
        };
    }

    /** Returns the elements of a packed field. */
    List<Field> unpack(Field packed, int type) throws PayloadFormatException {
        List<Field> elements = new ArrayList<>();
        CodedInputStream in = packed.bytes().newCodedInput();
        try {
            while (!in.isAtEnd()) {
                count();
                elements.add(new Field(packed.number(), type, bits(in, type), ByteString.EMPTY));
            }
        } catch (IOException e) {
            throw malformed();
        }
        return elements;
    }

    private void count() throws PayloadFormatException {
        left--;
        requireRoom();
    }

    void requireRoom() throws PayloadFormatException {
        if (left < 0) {
            throw new PayloadFormatException("it has more than 100,000 fields");
        }
    }

    private static PayloadFormatException malformed() {
        return new PayloadFormatException("its bytes are no protobuf, or end too early");
    }
}
