// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.netty.buffer.CompositeByteBuf;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Hands a {@code StreamResponse} to gRPC as an input stream, if possible without copying its
 * entries. gRPC asks for the length first. Then the bytes are appended to the buffer that {@link
 * InjectingAllocator} gave the framer, or copied to gRPC's stream. Plain reads work too, for
 * transports that use neither {@link KnownLength} nor {@link Drainable}.
 */
final class ResponseBytes extends InputStream implements KnownLength, Drainable {
    private final StreamResponse answer;
    private final Optional<InjectingAllocator> allocator;
    private InputStream plain; // null until the first read
    private boolean drained;

    ResponseBytes(StreamResponse answer, Optional<InjectingAllocator> allocator) {
        this.answer = answer;
        this.allocator = allocator;
    }

    @Override
    public int available() throws IOException {
        if (drained) {
            return 0;
        }
        if (plain != null) {
            return plain.available();
        }
        int bytes = answer.serializedBytes();
        if (answer.hasInjectableEntries()) {
            allocator.ifPresent(a -> a.expect(this, bytes, answer.header().getSerializedSize()));
        }
        return bytes;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
        if (plain != null || drained) {
            return (int) transferTo(target);
        }
        drained = true;
        int bytes = answer.serializedBytes();
        Optional<CompositeByteBuf> given = allocator.flatMap(a -> a.claim(this, bytes));
        answer.header().writeTo(target);
        if (given.isPresent() && endsWithHeader(given.get())) {
            given.get().addComponent(true, answer.detachEntries());
            allocator.get().countInjection();
        } else {
            answer.copyContent(target);
        }
        return bytes;
    }

    /**
     * Returns whether the header was written to this buffer. If not, the entries must follow it to
     * where it went.
     */
    private boolean endsWithHeader(CompositeByteBuf given) {
        return given.readableBytes()
                == InjectingAllocator.PREFIX_BYTES + answer.header().getSerializedSize();
    }

    @Override
    public int read() throws IOException {
        return plain().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        int bytes = answer.serializedBytes();
        if (plain == null
                && !drained
                && 0 < bytes
                && bytes <= length
                && answer.copyTo(into, offset)) {
            drained = true;
            return bytes;
        }
        return plain().read(into, offset, length);
    }

    private InputStream plain() throws IOException {
        if (plain == null) {
            ByteArrayOutputStream whole = new ByteArrayOutputStream(answer.serializedBytes());
            if (!drained) {
                answer.header().writeTo(whole);
                answer.copyContent(whole);
            }
            plain = new ByteArrayInputStream(whole.toByteArray());
        }
        return plain;
    }

    /** Releases no entries: if they were not sent, the owner of the response closes it. */
    @Override
    public void close() {
        allocator.ifPresent(a -> a.forget(this));
    }
}
