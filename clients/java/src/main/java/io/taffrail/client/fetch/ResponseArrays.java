// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.fetch;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.FetchMethod;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.v1.FetchResponse;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Parses Fetch responses for gRPC, and pools the byte arrays of large ones, so that a later
 * response needs no new array. An array is used again only after all its users have released it.
 * Otherwise it is ordinary garbage, and so is a spare that waits too long. Thread-safe.
 */
final class ResponseArrays implements MethodDescriptor.Marshaller<ResponseArrays.Response> {
    static final int MIN_BYTES = 16 << 10;

    /** Size above which an array has exactly the size of its response, and is used only once. */
    private static final int MAX_BYTES = 4 << 20;

    private final Map<Integer, Deque<WeakReference<byte[]>>> sparesBySize = new HashMap<>();

    /**
     * Response whose fields of bytes are views of {@code array}. Its receiver is the first user.
     */
    record Response(FetchResponse message, Shared array) {}

    /** Array with the number of its users. */
    final class Shared {
        private final byte[] bytes; // null if it is not used again
        private int users = 1; // guarded by the parser

        private Shared(byte[] bytes) {
            this.bytes = bytes;
        }

        /** Adds a user. Only a present user may call this. */
        Shared retain() {
            synchronized (ResponseArrays.this) {
                users++;
                return this;
            }
        }

        /** Called once by a user that has no view of the array left. */
        void release() {
            synchronized (ResponseArrays.this) {
                if (--users == 0 && bytes != null) {
                    sparesOf(bytes.length).push(new WeakReference<>(bytes));
                }
            }
        }
    }

    @Override
    public Response parse(InputStream stream) {
        try {
            int size = stream instanceof KnownLength ? stream.available() : 0;
            if (size < MIN_BYTES || size > MAX_BYTES) {
                return new Response(FetchMethod.METHOD.parseResponse(stream), new Shared(null));
            }
            byte[] array = take(size);
            ReceivedMessage received =
                    ReceivedMessage.read(stream, ByteBuffer.wrap(array, 0, size));
            return new Response(
                    FetchMethod.METHOD.parseResponse(received.asStream()), new Shared(array));
        } catch (IOException e) {
            throw Status.INTERNAL.withCause(e).asRuntimeException();
        }
    }

    /** Returns an array that is at most an eighth larger, because limits count only the content. */
    private byte[] take(int size) {
        int step = Integer.highestOneBit(size) / 8;
        int rounded = (size + step - 1) / step * step;
        byte[] spare = takeSpare(rounded);
        return spare == null ? new byte[rounded] : spare;
    }

    /** Returns null if there is none. */
    private synchronized byte[] takeSpare(int size) {
        Deque<WeakReference<byte[]>> spares = sparesOf(size);
        byte[] spare = null;
        while (spare == null && !spares.isEmpty()) {
            spare = spares.pop().get();
        }
        return spare;
    }

    private Deque<WeakReference<byte[]>> sparesOf(int size) {
        return sparesBySize.computeIfAbsent(size, first -> new ArrayDeque<>());
    }

    @Override
    public InputStream stream(Response response) {
        throw new UnsupportedOperationException("clients only receive responses");
    }
}
