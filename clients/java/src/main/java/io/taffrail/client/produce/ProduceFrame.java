// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.taffrail.api.Parts;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encoded ProduceRequest. A batch is written in its stored layout, which is valid protobuf and the
 * layout that its checksum covers. So the producer's checksum reaches every reader, and the records
 * are not copied into a message first.
 */
final class ProduceFrame {
    /** The Produce method with frames as requests. */
    static final MethodDescriptor<ProduceFrame, ProduceResponse> METHOD =
            LogServiceGrpc.getProduceMethod().toBuilder(
                            new FrameMarshaller(),
                            LogServiceGrpc.getProduceMethod().getResponseMarshaller())
                    .build();

    private static final int MOST_SLOT_BYTES = 6;

    private final byte[] head;
    private final int headBytes;
    private final ProducedBatch batch; // null if there is none
    private final List<ProduceFrame> parts;

    private ProduceFrame(
            byte[] head, int headBytes, ProducedBatch batch, List<ProduceFrame> parts) {
        this.parts = parts;
        this.head = head;
        this.headBytes = headBytes;
        this.batch = batch;
    }

    int bytes() {
        int bytes = headBytes + (batch == null ? 0 : batch.records().remaining());
        for (ProduceFrame part : parts) {
            bytes += Parts.bytesAsPart(part.bytes());
        }
        return bytes;
    }

    private void writeTo(OutputStream target) throws IOException {
        target.write(head, 0, headBytes);
        if (batch != null) {
            batch.writeRecords(target);
        }
        for (ProduceFrame part : parts) {
            Parts.writePrefix(part.bytes(), target);
            part.writeTo(target);
        }
    }

    /** Encodes a request that consists of these {@link Parts}. */
    static ProduceFrame ofParts(List<ProduceFrame> parts) {
        return new ProduceFrame(new byte[0], 0, null, parts);
    }

    /** Encodes a request without batches, for example to open a slot. */
    static ProduceFrame of(ProduceRequest request) {
        byte[] bytes = request.toByteArray();
        return new ProduceFrame(bytes, bytes.length, null, List.of());
    }

    /**
     * Encodes a request that appends one batch to an open slot.
     *
     * @param trace trace context of the request, or null
     */
    static ProduceFrame of(int slot, ProducedBatch batch, TraceHeader trace) {
        int traceBytes =
                trace == null
                        ? 0
                        : CodedOutputStream.computeStringSize(
                                        ProduceRequest.TRACEPARENT_FIELD_NUMBER, trace.parent())
                                + CodedOutputStream.computeStringSize(
                                        ProduceRequest.TRACESTATE_FIELD_NUMBER, trace.state());
        byte[] head = new byte[MOST_SLOT_BYTES + traceBytes + RecordBatchLayout.HEADER_BYTES];
        ByteBuffer buffer = ByteBuffer.wrap(head);
        buffer.position(writeFields(slot, trace, head));
        batch.writeHeader(buffer);
        return new ProduceFrame(head, buffer.position(), batch, List.of());
    }

    private static int writeFields(int slot, TraceHeader trace, byte[] to) {
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(to);
            out.writeUInt32(ProduceRequest.SLOT_FIELD_NUMBER, slot);
            if (trace != null) {
                out.writeString(ProduceRequest.TRACEPARENT_FIELD_NUMBER, trace.parent());
                if (!trace.state().isEmpty()) {
                    out.writeString(ProduceRequest.TRACESTATE_FIELD_NUMBER, trace.state());
                }
            }
            return out.getTotalBytesWritten();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class FrameMarshaller
            implements MethodDescriptor.Marshaller<ProduceFrame> {
        @Override
        public InputStream stream(ProduceFrame frame) {
            return new FrameStream(frame);
        }

        @Override
        public ProduceFrame parse(InputStream stream) {
            throw new UnsupportedOperationException("clients only send requests");
        }
    }

    /** Stream from which gRPC reads the bytes of a frame. */
    private static final class FrameStream extends InputStream implements KnownLength, Drainable {
        private final ProduceFrame frame;
        private InputStream rest; // only if the caller reads instead of draining

        FrameStream(ProduceFrame frame) {
            this.frame = frame;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            frame.writeTo(target);
            return frame.bytes();
        }

        @Override
        public int available() throws IOException {
            return rest == null ? frame.bytes() : rest.available();
        }

        @Override
        public int read() throws IOException {
            return rest().read();
        }

        @Override
        public int read(byte[] to, int at, int length) throws IOException {
            return rest().read(to, at, length);
        }

        private InputStream rest() throws IOException {
            if (rest == null) {
                ByteArrayOutputStream whole = new ByteArrayOutputStream(frame.bytes());
                drainTo(whole);
                rest = new ByteArrayInputStream(whole.toByteArray());
            }
            return rest;
        }
    }
}
