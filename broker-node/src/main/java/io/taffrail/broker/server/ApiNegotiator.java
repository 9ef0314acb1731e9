// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.server;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.broker.connection.ClientMemory;
import io.taffrail.broker.connection.TransportMemory;
import java.net.SocketAddress;
import java.util.Optional;

/**
 * Start of connections to the API port. On a secured node, the first byte decides between TLS and
 * plaintext. So a cluster is secured without new addresses, and afterwards a client without TLS
 * gets an answer that says what it lacks.
 */
record ApiNegotiator(Optional<ApiSecurity> security, ClientMemory memory)
        implements InternalProtocolNegotiator.ProtocolNegotiator {
    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new Start(grpc);
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of(security.isPresent() ? "https" : "http");
    }

    @Override
    public void close() {}

    private final class Start extends ChannelInboundHandlerAdapter {
        private final GrpcHttp2ConnectionHandler grpc;
        private ProtocolNegotiationEvent begun; // set before the first read

        Start(GrpcHttp2ConnectionHandler grpc) {
            this.grpc = grpc;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (!(event instanceof ProtocolNegotiationEvent negotiation)) {
                context.fireUserEventTriggered(event);
                return;
            }
            Attributes.Builder attributes =
                    InternalProtocolNegotiationEvent.getAttributes(negotiation).toBuilder()
                            .set(
                                    ClientMemory.KEY,
                                    TransportMemory.watch(
                                            context.channel(), grpc.connection(), memory));
            security.ifPresent(each -> each.onConnection(context.channel(), attributes));
            begun =
                    InternalProtocolNegotiationEvent.withAttributes(
                            negotiation, attributes.build());
            if (security.isEmpty()) {
                continueWith(InternalProtocolNegotiators.serverPlaintext(), context.pipeline());
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf first = (ByteBuf) message;
            ChannelHandlerContext before = context.pipeline().context(TransportMemory.class);
            if (first.getByte(first.readerIndex()) == TlsContexts.HANDSHAKE) {
                beginTls(security.orElseThrow(), context.pipeline());
            } else {
                continueWith(InternalProtocolNegotiators.serverPlaintext(), context.pipeline());
            }
            before.fireChannelRead(first); // the new handlers stand behind that one
        }

        private void beginTls(ApiSecurity secured, ChannelPipeline pipeline) {
            continueWith(InternalProtocolNegotiators.serverTls(secured.tls()), pipeline);
            SocketAddress address = pipeline.channel().remoteAddress();
            pipeline.get(SslHandler.class)
                    .handshakeFuture()
                    .addListener(
                            handshake -> {
                                if (!handshake.isSuccess()) {
                                    secured.onFailedHandshake(address, handshake.cause());
                                }
                            });
        }

        private void continueWith(
                InternalProtocolNegotiator.ProtocolNegotiator chosen, ChannelPipeline pipeline) {
            pipeline.replace(this, null, chosen.newHandler(grpc)).fireUserEventTriggered(begun);
        }
    }
}
