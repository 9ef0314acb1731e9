// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2FrameSizePolicy;
import io.netty.util.ReferenceCounted;
import io.taffrail.broker.transport.connection.TransportMemory;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Netty handler below HTTP/2 that replaces {@link FileEntries} in a frame by a region of their
 * file, which the socket takes with sendfile. Only for connections without TLS.
 */
public final class FileRegions extends ChannelOutboundHandlerAdapter {
    /** Key of the handler in the attributes of its connection's calls. */
    static final Attributes.Key<FileRegions> KEY =
            Attributes.Key.create("io.taffrail.broker.file-regions");

    /**
     * Each frame takes two system calls. With the usual 16 KiB, sending from a file costs half as
     * much again as copying.
     */
    private static final int MIN_FRAME_BYTES = 64 << 10;

    private final Http2FrameSizePolicy frames;

    private FileRegions(Http2FrameSizePolicy frames) {
        this.frames = frames;
    }

    /** Adds the handler to a connection. Returns the attributes for its calls. */
    public static Attributes addTo(
            ChannelPipeline pipeline, Http2ConnectionEncoder http2, Attributes attributes) {
        FileRegions handler = new FileRegions(http2.configuration().frameSizePolicy());
        pipeline.addFirst(handler);
        return attributes.toBuilder().set(KEY, handler).build();
    }

    /**
     * Returns whether the peer allows large frames. From any thread: an old answer costs only time.
     */
    boolean paysOff() {
        return frames.maxFrameSize() >= MIN_FRAME_BYTES;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
            throws IOException {
        // A buffer that is not direct would be copied before it is sent in any case.
        if (!(message instanceof ByteBuf frame) || frame.isDirect() || !frame.isReadable()) {
            var _ = context.write(message, promise);
            return;
        }
        Splitter splitter = new Splitter(context.alloc());
        try {
            frame.getBytes(frame.readerIndex(), splitter, frame.readableBytes());
        } catch (IOException | RuntimeException | Error e) {
            splitter.pieces.forEach(ReferenceCounted::release);
            TransportMemory.abort(context.channel()); // the frame's header is written
            throw e;
        } finally {
            frame.release();
        }
        while (splitter.pieces.size() > 1) {
            var _ = context.write(splitter.pieces.remove());
        }
        var _ = context.write(splitter.pieces.remove(), promise);
    }

    /** Stream to which a buffer writes its bytes, and {@link FileEntries} their regions. */
    static final class Splitter extends OutputStream {
        private final ByteBufAllocator pool;
        private final Deque<ReferenceCounted> pieces = new ArrayDeque<>();

        private Splitter(ByteBufAllocator pool) {
            this.pool = pool;
        }

        void add(FileRegion region) {
            pieces.add(region);
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            pieces.add(pool.directBuffer(length, length).writeBytes(bytes, from, length));
        }

        @Override
        public void write(int oneByte) {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }
    }
}
