// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Message in the bytes that were received. They are read once, into an array of exactly their size.
 * Everything that is parsed from it is a view of that array, so records and entries are not copied
 * again.
 */
public final class ReceivedMessage {
    private final byte[] bytes;
    private final int at;
    private final int size;

    /**
     * Message in two parts: its parsed header, and the entries that it carries, as bytes.
     *
     * @param header the message without its content
     * @param content on the heap, so that it needs no release
     */
    public record Split<T>(T header, ByteBuffer content) {}

    private ReceivedMessage(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    private ReceivedMessage(byte[] bytes, int at, int size) {
        this.bytes = bytes;
        this.at = at;
        this.size = size;
    }

    /**
     * Reads one complete message from the transport.
     *
     * @throws StatusRuntimeException if that fails; it ends the call
     */
    public static ReceivedMessage read(InputStream stream) {
        if (stream instanceof Again again) {
            return again.message;
        }
        try {
            return new ReceivedMessage(
                    stream instanceof KnownLength ? readKnown(stream) : stream.readAllBytes());
        } catch (IOException e) {
            throw unreadable("cannot read a message from the transport", e);
        }
    }

    private static byte[] readKnown(InputStream stream) throws IOException {
        byte[] bytes = new byte[stream.available()];
        ByteStreams.readFully(
                stream, bytes); // readNBytes(int) would copy twice, in pieces of 8 KiB
        return bytes;
    }

    /**
     * Returns the bytes as a stream for a marshaller. {@link #read} takes them from it without a
     * copy.
     */
    public InputStream asStream() {
        return new Again(this);
    }

    private static final class Again extends ByteArrayInputStream implements KnownLength {
        private final ReceivedMessage message;

        Again(ReceivedMessage message) {
            super(message.bytes, message.at, message.size);
            this.message = message;
        }
    }

    /** Parses the whole message. Its fields of bytes are views of this one. */
    public <T extends MessageLite> T parse(Parser<T> parser) throws InvalidProtocolBufferException {
        CodedInputStream input = bytes().newCodedInput(); // only immutable input is not copied
        input.enableAliasing(true);
        T value = parser.parseFrom(input);
        input.checkLastTagWas(0);
        return value;
    }

    /**
     * Returns the bytes for protobuf. They are immutable, so parsed fields may be views of them.
     */
    public ByteString bytes() {
        return UnsafeByteOperations.unsafeWrap(bytes, at, size);
    }

    /**
     * Parses the fields before the content, which comes last in these messages.
     *
     * @param isContent returns whether the field with this number is content
     * @throws StatusRuntimeException if this is no message of the expected type; it ends the call
     */
    public <T extends MessageLite> Split<T> split(Parser<T> parser, IntPredicate isContent) {
        try {
            int headerBytes = headerBytes(isContent);
            return new Split<>(
                    parser.parseFrom(bytes, at, headerBytes),
                    ByteBuffer.wrap(bytes, at + headerBytes, size - headerBytes).slice());
        } catch (IOException e) {
            throw unreadable("not a message of this method", e);
        }
    }

    /** Returns whether the message begins with one of its {@link Parts}. */
    public boolean hasParts() {
        try {
            return fields().readTag() == Parts.TAG;
        } catch (IOException e) {
            return false; // its parser reports that
        }
    }

    /**
     * Returns copies of the parts, for a receiver that counts the memory of each.
     *
     * @throws StatusRuntimeException if the message has another field too
     */
    public List<ReceivedMessage> parts() {
        return partViews().stream().map(ReceivedMessage::copy).toList();
    }

    private ReceivedMessage copy() {
        return new ReceivedMessage(Arrays.copyOfRange(bytes, at, at + size));
    }

    /**
     * Returns views of the parts. Each keeps the whole message in memory.
     *
     * @throws StatusRuntimeException if the message has another field too
     */
    public List<ReceivedMessage> partViews() {
        List<ReceivedMessage> parts = new ArrayList<>();
        try {
            CodedInputStream fields = fields();
            while (!fields.isAtEnd()) {
                if (fields.readTag() != Parts.TAG) {
                    throw new IOException("a message with parts has another field");
                }
                int partBytes = fields.readRawVarint32();
                int partAt = at + fields.getTotalBytesRead();
                fields.skipRawBytes(partBytes); // refuses a size that is negative or too large
                parts.add(new ReceivedMessage(bytes, partAt, partBytes));
            }
            return parts;
        } catch (IOException e) {
            throw unreadable("not a message of this method", e);
        }
    }

    private CodedInputStream fields() {
        return CodedInputStream.newInstance(bytes, at, size);
    }

    private int headerBytes(IntPredicate isContent) throws IOException {
        CodedInputStream fields = fields();
        while (true) {
            int before = fields.getTotalBytesRead();
            int tag = fields.readTag();
            if (tag == 0 || isContent.test(WireFormat.getTagFieldNumber(tag))) {
                return before;
            }
            fields.skipField(tag);
        }
    }

    private static StatusRuntimeException unreadable(String what, IOException cause) {
        return Status.INTERNAL.withDescription(what).withCause(cause).asRuntimeException();
    }
}
