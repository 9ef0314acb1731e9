// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLSession;

/**
 * Sets up TLS for a gRPC client, and reports each connection after its handshake, on the event
 * loop. The receiver can then close that connection later. gRPC has no other way to close a
 * channel's connection and keep the channel.
 */
final class HandshakeReportingTls implements InternalProtocolNegotiator.ProtocolNegotiator {
    private final InternalProtocolNegotiator.ProtocolNegotiator tls;
    private final BiConsumer<Channel, SSLSession> onHandshake;

    HandshakeReportingTls(SslContext context, BiConsumer<Channel, SSLSession> onHandshake) {
        this.tls =
                InternalProtocolNegotiators.tls(context, null, null); // the name and trust as usual
        this.onHandshake = onHandshake;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                context.pipeline().addAfter(context.name(), null, tls.newHandler(grpc));
            }

            @Override
            public void channelRead(ChannelHandlerContext context, Object first) {
                report(context.channel(), context.pipeline().get(SslHandler.class));
                context.pipeline().remove(this);
                context.fireChannelRead(first);
            }
        };
    }

    private void report(Channel channel, SslHandler handler) {
        handler.handshakeFuture()
                .addListener(handshake -> {
                    if (handshake.isSuccess()) {
                        onHandshake.accept(channel, handler.engine().getSession());
                    }
                });
    }

    @Override
    public AsciiString scheme() {
        return tls.scheme();
    }

    @Override
    public void close() {
        tls.close();
    }
}
