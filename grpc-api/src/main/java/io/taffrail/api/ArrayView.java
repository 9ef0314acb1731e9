// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Gets at the array inside a {@code ByteString} without copying it. The usual read-only buffer
 * hides its array, so checksums and compression codecs would copy it before they read it.
 */
final class ArrayView extends ByteOutput {
    private ByteBuffer lastPart = ByteBuffer.allocate(0);

    private ArrayView() {}

    /** Returns a view of the bytes, which the caller must not change. */
    static ByteBuffer of(ByteString bytes) {
        ArrayView view = new ArrayView();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, view);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        boolean isWhole = view.lastPart.remaining() == bytes.size();
        return isWhole ? view.lastPart : bytes.asReadOnlyByteBuffer();
    }

    @Override
    public void writeLazy(byte[] array, int offset, int length) {
        lastPart = ByteBuffer.wrap(array, offset, length);
    }

    @Override
    public void writeLazy(ByteBuffer part) {
        lastPart = part;
    }

    // The following parts are not kept, because their caller may change them later.

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] array, int offset, int length) {}

    @Override
    public void write(ByteBuffer part) {}
}
