// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;

/**
 * Provides the buffer for one read of entries that were just appended to a log. Closing releases
 * the buffer, unless the caller has taken it. For one thread.
 */
public final class TailReadBuffer implements IntFunction<ByteBuffer>, AutoCloseable {
    private final EntrySource source;
    private ByteBuf buffer; // null until the log asks for it, and once it is taken

    public TailReadBuffer(EntrySource source) {
        this.source = source;
    }

    @Override
    public ByteBuffer apply(int bytes) {
        buffer = source.allocate(bytes).writerIndex(bytes);
        return buffer.internalNioBuffer(0, bytes);
    }

    /** Returns the entries of a read that has succeeded. The caller releases them. */
    public ByteBuf take() {
        ByteBuf taken = buffer;
        buffer = null;
        return taken;
    }

    @Override
    public void close() {
        ReferenceCountUtil.release(take());
    }
}
