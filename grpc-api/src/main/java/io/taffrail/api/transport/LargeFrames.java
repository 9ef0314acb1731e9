// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.AsciiString;

/**
 * Tells the peer of a gRPC connection without TLS that it may send HTTP/2 frames above the usual 16
 * KiB. Larger frames are cheaper, because a broker needs two system calls for each frame that it
 * sends from a file. gRPC has no setting for this size.
 */
public final class LargeFrames implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final int FRAME_BYTES = 1 << 20;

    /** Lower limit for clients, because each connection can keep an incomplete frame in memory. */
    private static final int REQUEST_FRAME_BYTES = 64 << 10;

    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.plaintext();

    private LargeFrames() {}

    /** Makes a channel use plaintext, with large frames. */
    static void use(NettyChannelBuilder channel) {
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(channel, LargeFrames::new);
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        // Most such frames span two reads, and by default Netty would copy both.
        grpc.setCumulator(ByteToMessageDecoder.COMPOSITE_CUMULATOR);
        return new Allowance(grpc, FRAME_BYTES) {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                context.pipeline().addAfter(context.name(), null, plaintext.newHandler(grpc));
            }
        };
    }

    /** Returns a handler with which a server allows large frames. It must come before gRPC's. */
    public static ChannelHandler forRequests(GrpcHttp2ConnectionHandler grpc) {
        grpc.setCumulator(LargeFrames::join);
        return new Allowance(grpc, REQUEST_FRAME_BYTES);
    }

    /**
     * Adds a read to an incomplete frame. Copies only small reads, because each would keep its
     * whole buffer.
     */
    static ByteBuf join(ByteBufAllocator pool, ByteBuf incomplete, ByteBuf read) {
        ByteToMessageDecoder.Cumulator way =
                read.readableBytes() >= REQUEST_FRAME_BYTES
                        ? ByteToMessageDecoder.COMPOSITE_CUMULATOR
                        : ByteToMessageDecoder.MERGE_CUMULATOR;
        return way.cumulate(pool, incomplete, read);
    }

    /** Handler that sends the setting at the first read, when gRPC has sent its own. */
    private static class Allowance extends ChannelInboundHandlerAdapter {
        private final GrpcHttp2ConnectionHandler grpc;
        private final int frameBytes;

        Allowance(GrpcHttp2ConnectionHandler grpc, int frameBytes) {
            this.grpc = grpc;
            this.frameBytes = frameBytes;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ChannelHandlerContext http2 = context.pipeline().context(grpc);
            if (http2 != null) {
                var _ =
                        grpc.encoder()
                                .writeSettings(
                                        http2,
                                        new Http2Settings().maxFrameSize(frameBytes),
                                        http2.newPromise());
                http2.flush();
            }
            context.fireChannelRead(message);
            context.pipeline().remove(this);
        }
    }

    @Override
    public AsciiString scheme() {
        return plaintext.scheme();
    }

    @Override
    public void close() {
        plaintext.close();
    }
}
