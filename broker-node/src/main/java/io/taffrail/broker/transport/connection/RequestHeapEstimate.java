// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.taffrail.model.RefusedException;
import java.io.IOException;

/**
 * Estimates how much heap a protobuf request will take once it is parsed, without parsing it. A
 * limit on the encoded size is not enough: two bytes on the wire can become an object, so a request
 * of allowed size can fill the heap.
 */
public final class RequestHeapEstimate {
    private static final int OBJECT_BYTES = 64;
    private static final int UNKNOWN_FIELD_BYTES = 256;

    /** Size of a number in a list that grows by copying, and that handlers copy again. */
    private static final int NUMBER_BYTES = 16;

    /** Size for each byte of text: as UTF-16, and again in an error message or a response. */
    private static final int TEXT_BYTES = 4;

    /** Fields of a message that {@link #OBJECT_BYTES} covers. */
    private static final int USUAL_FIELDS = 4;

    /** Limit for the options of a slot. Those of the longest topic name take a third of it. */
    private static final int MAX_OPTIONS_BYTES = 8 << 10;

    private static final int MAX_DEPTH = 100; // as in protobuf's parser

    private long bytes;

    private RequestHeapEstimate() {}

    /**
     * Returns the size of the objects and texts, without fields of bytes. If the message is
     * malformed, counts those before the fault.
     */
    public static long of(ByteString message, Descriptor type) {
        RequestHeapEstimate size = new RequestHeapEstimate();
        try {
            size.walk(message.newCodedInput(), type, 0);
        } catch (IOException e) {
            // The parser stops there too, and reports it.
        }
        return size.bytes;
    }

    /**
     * Returns the size of the options that a slot keeps while it is open.
     *
     * @throws RefusedException if they are far larger than any client needs
     */
    public static long ofSlot(Message open) throws RefusedException {
        long size = of(open.toByteString(), open.getDescriptorForType());
        if (size > MAX_OPTIONS_BYTES) {
            throw RefusedException.invalidArgument(
                    "open", "is too large: shorten its texts and lists, and omit unknown fields");
        }
        return size;
    }

    private void walkPacked(CodedInputStream input, FieldDescriptor field) throws IOException {
        int outer = input.pushLimit(input.readRawVarint32());
        int element = field.getNumber() << 3 | field.getLiteType().getWireType();
        while (!input.isAtEnd()) {
            bytes += NUMBER_BYTES;
            input.skipField(element);
        }
        input.popLimit(outer);
    }

    private void walk(CodedInputStream input, Descriptor type, int depth) throws IOException {
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            int wireType = WireFormat.getTagWireType(tag);
            boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            boolean expected = field != null && wireType == field.getLiteType().getWireType();
            bytes += expected ? OBJECT_BYTES : UNKNOWN_FIELD_BYTES;
            if (expected && field.getType() == FieldDescriptor.Type.MESSAGE && depth < MAX_DEPTH) {
                int outer = input.pushLimit(input.readRawVarint32());
                bytes +=
                        (long) NUMBER_BYTES
                                * Math.max(
                                        0, field.getMessageType().getFieldCount() - USUAL_FIELDS);
                walk(input, field.getMessageType(), depth + 1);
                input.popLimit(outer);
            } else if (delimited && field != null && field.isPackable()) {
                walkPacked(input, field);
            } else if (delimited && !(expected && field.getType() == FieldDescriptor.Type.BYTES)) {
                int length = input.readRawVarint32();
                input.skipRawBytes(length);
                bytes += (long) TEXT_BYTES * length;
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
