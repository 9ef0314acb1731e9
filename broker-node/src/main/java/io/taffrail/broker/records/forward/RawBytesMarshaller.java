// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.taffrail.api.ReceivedMessage;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Lets gRPC send and receive messages as encoded bytes, without parsing them. */
final class RawBytesMarshaller implements MethodDescriptor.Marshaller<ByteString> {
    static final RawBytesMarshaller MARSHALLER = new RawBytesMarshaller();

    private RawBytesMarshaller() {}

    @Override
    public InputStream stream(ByteString message) {
        return new MessageStream(message);
    }

    @Override
    public ByteString parse(InputStream stream) {
        return ReceivedMessage.read(stream).bytes();
    }

    /**
     * Stream that reports its length to gRPC and writes the message without copying it into one
     * array.
     */
    private static final class MessageStream extends FilterInputStream
            implements KnownLength, Drainable {
        private final ByteString message;

        MessageStream(ByteString message) {
            super(message.newInput());
            this.message = message;
        }

        /** Writes the whole message. Must be called before any byte was read. */
        @Override
        public int drainTo(OutputStream target) throws IOException {
            message.writeTo(target);
            return message.size();
        }
    }
}
