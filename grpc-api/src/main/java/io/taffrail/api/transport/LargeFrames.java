// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.AsciiString;

/**
 * Start of a connection without TLS that allows the server HTTP/2 frames above the usual 16 KiB. A
 * broker needs two system calls for each frame that it sends from a file. gRPC has no setting for
 * this size.
 */
final class LargeFrames implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final int FRAME_BYTES = 256 << 10;

    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.plaintext();

    private LargeFrames() {}

    /** Makes a channel use plaintext, with large frames. */
    static void use(NettyChannelBuilder channel) {
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(channel, LargeFrames::new);
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                context.pipeline().addAfter(context.name(), null, plaintext.newHandler(grpc));
            }

            /** The server answers after gRPC's first settings, which must come before these. */
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                ChannelHandlerContext http2 = context.pipeline().context(grpc);
                if (http2 != null) {
                    var unused =
                            grpc.encoder()
                                    .writeSettings(
                                            http2,
                                            new Http2Settings().maxFrameSize(FRAME_BYTES),
                                            http2.newPromise());
                    http2.flush();
                }
                context.fireChannelRead(message);
                context.pipeline().remove(this);
            }
        };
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
