// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.transport.TlsContexts;
import io.taffrail.controller.RaftTls;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.ProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelPipeline;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2SecurityUtil;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ApplicationProtocolConfig;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.JdkSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SupportedCipherSuiteFilter;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

/**
 * Chooses TLS or plaintext for each new connection to the Raft port, by its first byte, and checks
 * the TLS handshake. Ratis's own TLS settings cannot accept plaintext too, which securing a running
 * cluster needs. The API port has a similar class, because Ratis has its own copy of gRPC.
 */
final class RaftNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    private final RaftTls tls;
    private final SslContext server;

    RaftNegotiator(RaftTls tls) {
        this.tls = tls;
        this.server = context(tls, false);
    }

    static SslContext context(RaftTls tls, boolean isClient) {
        return new JdkSslContext(
                tls.context(),
                isClient,
                Http2SecurityUtil.CIPHERS,
                SupportedCipherSuiteFilter.INSTANCE,
                new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"),
                ClientAuth.REQUIRE,
                TlsContexts.PROTOCOLS.toArray(String[]::new),
                false);
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext context, Object event) {
                if (!(event instanceof ProtocolNegotiationEvent)) {
                    context.fireUserEventTriggered(event);
                }
            }

            @Override
            public void channelRead(ChannelHandlerContext context, Object first) {
                begin(context, grpc, (ByteBuf) first);
            }
        };
    }

    private void begin(
            ChannelHandlerContext context, GrpcHttp2ConnectionHandler grpc, ByteBuf first) {
        boolean plain =
                tls.acceptsPlaintext()
                        && first.getByte(first.readerIndex()) != TlsContexts.HANDSHAKE;
        var chosen =
                plain
                        ? InternalProtocolNegotiators.serverPlaintext()
                        : InternalProtocolNegotiators.serverTls(server);
        ChannelPipeline pipeline = context.pipeline();
        pipeline.replace(context.name(), null, chosen.newHandler(grpc));
        pipeline.fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
        if (!plain) {
            pipeline.addAfter(
                    pipeline.context(SslHandler.class).name(),
                    null,
                    new HandshakeCheck(context.channel().remoteAddress()));
        }
        pipeline.fireChannelRead(first);
    }

    /**
     * Handler that reports a failed handshake. It also fails one with an expired certificate, which
     * TLS does not check when it resumes a session.
     */
    private final class HandshakeCheck extends ChannelInboundHandlerAdapter {
        private final SocketAddress address;

        HandshakeCheck(SocketAddress address) {
            this.address = address;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event)
                throws SSLPeerUnverifiedException {
            if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
                context.fireUserEventTriggered(event);
                return;
            }
            SslHandshakeCompletionEvent checked =
                    handshake.isSuccess()
                            ? checkExpiry(context.pipeline().get(SslHandler.class))
                            : handshake;
            if (checked.isSuccess()) {
                offerToClose(context.pipeline().context(SslHandler.class));
            } else {
                tls.onRefusal().accept(address, checked.cause());
            }
            context.fireUserEventTriggered(checked);
        }
    }

    /** Closes below the handlers of TLS and gRPC, which would wait for the streams. */
    private void offerToClose(ChannelHandlerContext ofTls) {
        Runnable onClosed =
                tls.onAccepted()
                        .apply(
                                ((SslHandler) ofTls.handler()).engine().getSession(),
                                () -> {
                                    var unusedResult = ofTls.close();
                                });
        var _ = ofTls.channel().closeFuture().addListener(closed -> onClosed.run());
    }

    private static SslHandshakeCompletionEvent checkExpiry(SslHandler handler)
            throws SSLPeerUnverifiedException {
        X509Certificate peer =
                (X509Certificate) handler.engine().getSession().getPeerCertificates()[0];
        Instant expiry = peer.getNotAfter().toInstant();
        return Instant.now().isAfter(expiry)
                ? new SslHandshakeCompletionEvent(
                        new SSLException(
                                "the certificate %s expired at %s"
                                        .formatted(peer.getSubjectX500Principal(), expiry)))
                : SslHandshakeCompletionEvent.SUCCESS;
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("https");
    }

    @Override
    public void close() {}
}
