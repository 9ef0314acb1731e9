// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Estimate of the heap that parsing a request takes. Two bytes on the wire can become an object, so
 * a request of allowed size can fill the heap.
 */
final class ParsedSize {
    private static final int OBJECT_BYTES = 64;
    private static final int UNKNOWN_FIELD_BYTES = 256;
    private static final int MAX_DEPTH = 100; // as in protobuf's parser

    private long bytes;

    private ParsedSize() {}

    /**
     * Returns the size of the objects, without their texts and bytes. If the message is malformed,
     * counts those before the fault.
     */
    static long of(ByteString message, Descriptor type) {
        ParsedSize size = new ParsedSize();
        try {
            size.walk(message.newCodedInput(), type, 0);
        } catch (IOException e) {
            // The parser stops there too, and reports it.
        }
        return size.bytes;
    }

    private void walk(CodedInputStream input, Descriptor type, int depth) throws IOException {
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            int wireType = WireFormat.getTagWireType(tag);
            boolean expected = field != null && wireType == field.getLiteType().getWireType();
            bytes += expected ? OBJECT_BYTES : UNKNOWN_FIELD_BYTES;
            if (expected && field.getType() == FieldDescriptor.Type.MESSAGE && depth < MAX_DEPTH) {
                int outer = input.pushLimit(input.readRawVarint32());
                walk(input, field.getMessageType(), depth + 1);
                input.popLimit(outer);
            } else if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                bytes +=
                        (long) UNKNOWN_FIELD_BYTES
                                * input.getBytesUntilLimit(); // no client of proto3 sends groups
                input.skipField(tag);
            } else if (!input.skipField(tag)) {
                return;
            }
        }
    }
}
