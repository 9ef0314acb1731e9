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
import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Holds the unparsed bytes of a received gRPC message. They are read once, into an array of exactly
 * their size or into memory of the caller. Records and entries are views of these bytes, so they
 * are not copied again. Only a message in an array can be parsed as a whole; see {@link #copy}.
 */
public final class ReceivedMessage {
    /** Size of the pieces in which a stream without buffers is read into direct memory. */
    private static final int PIECE_BYTES = 8 << 10;

    private final ByteBuffer bytes; // from 0 to its limit

    /**
     * Message in two parts: its parsed header, and the entries that it carries, as bytes.
     *
     * @param header the message without its content
     * @param content view of the message's memory
     */
    public record Split<T>(T header, ByteBuffer content) {}

    ReceivedMessage(ByteBuffer bytes) {
        this.bytes = bytes;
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
            return stream instanceof KnownLength
                    ? read(stream, ByteBuffer.allocate(stream.available()))
                    : new ReceivedMessage(ByteBuffer.wrap(stream.readAllBytes()));
        } catch (IOException e) {
            throw unreadable("cannot read a message from the transport", e);
        }
    }

    /**
     * Reads a message into a cleared buffer of exactly its size.
     *
     * @throws StatusRuntimeException if that fails; it ends the call
     */
    public static ReceivedMessage read(InputStream stream, ByteBuffer memory) {
        try {
            if (memory.hasArray()) { // readNBytes(int) would copy twice, in pieces of 8 KiB
                ByteStreams.readFully(stream, memory.array(), memory.arrayOffset(), memory.limit());
            } else {
                readDirect(stream, memory);
            }
            return new ReceivedMessage(memory);
        } catch (IOException e) {
            throw unreadable("cannot read a message from the transport", e);
        }
    }

    private static void readDirect(InputStream stream, ByteBuffer memory) throws IOException {
        for (int at = 0; at < memory.limit(); ) {
            // gRPC joins small frames in a buffer that has no view.
            ByteBuffer view =
                    stream instanceof HasByteBuffer buffers && buffers.byteBufferSupported()
                            ? buffers.getByteBuffer()
                            : null;
            int count;
            if (view != null && view.hasRemaining()) {
                count = view.remaining();
                memory.put(at, view, view.position(), count);
                stream.skipNBytes(count);
            } else {
                byte[] piece = new byte[Math.min(PIECE_BYTES, memory.limit() - at)];
                count = stream.read(piece);
                if (count < 0) {
                    throw new EOFException();
                }
                memory.put(at, piece, 0, count);
            }
            at += count;
        }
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

        @SuppressWarnings("ByteBufferBackingArray") // the buffer begins at its offset
        Again(ReceivedMessage message) {
            super(message.bytes.array(), message.bytes.arrayOffset(), message.size());
            this.message = message;
        }
    }

    public int size() {
        return bytes.limit();
    }

    /** Returns the message in an array of its own. */
    public ReceivedMessage copy() {
        return new ReceivedMessage(ByteBuffer.wrap(copyOfFirst(size())));
    }

    byte[] copyOfFirst(int count) {
        byte[] copy = new byte[count];
        bytes.get(0, copy);
        return copy;
    }

    ByteBuffer viewFrom(int index) {
        return bytes.slice(index, size() - index);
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
        return UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.arrayOffset(), size());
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
            return new Split<>(parser.parseFrom(copyOfFirst(headerBytes)), viewFrom(headerBytes));
        } catch (IOException e) {
            throw unreadable("not a message of this method", e);
        }
    }

    /** Returns whether the message begins with one of its {@link MessageParts}. */
    public boolean hasParts() {
        try {
            return new WireFields(bytes).nextTag() == MessageParts.TAG;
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

    /**
     * Returns views of the parts. Each keeps the whole message in memory.
     *
     * @throws StatusRuntimeException if the message has another field too
     */
    public List<ReceivedMessage> partViews() {
        List<ReceivedMessage> parts = new ArrayList<>();
        try {
            WireFields fields = new WireFields(bytes);
            for (int tag = fields.nextTag(); tag != 0; tag = fields.nextTag()) {
                if (tag != MessageParts.TAG) {
                    throw new IOException("a message with parts has another field");
                }
                int partBytes = fields.skipValue(tag);
                parts.add(
                        new ReceivedMessage(bytes.slice(fields.position() - partBytes, partBytes)));
            }
            return parts;
        } catch (IOException e) {
            throw unreadable("not a message of this method", e);
        }
    }

    int headerBytes(IntPredicate isContent) throws IOException {
        WireFields fields = new WireFields(bytes);
        while (true) {
            int before = fields.position();
            int tag = fields.nextTag();
            if (tag == 0 || isContent.test(WireFormat.getTagFieldNumber(tag))) {
                return before;
            }
            fields.skipValue(tag);
        }
    }

    private static StatusRuntimeException unreadable(String what, IOException cause) {
        return Status.INTERNAL.withDescription(what).withCause(cause).asRuntimeException();
    }
}
