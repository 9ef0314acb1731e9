// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.taffrail.api.transport.TlsContexts;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Finds out from the first byte of a connection whether the client begins with TLS, and then leaves
 * Netty's pipeline. No Kafka request is so large that its size begins with the same byte. For the
 * channel's event loop.
 */
final class KafkaTlsDetector extends ChannelInboundHandlerAdapter {
    private static final int PATIENCE_S = 30;

    private final Consumer<Boolean> onKnown;
    private final Runnable onClosed;
    private Future<?> deadline; // null until the handler is added

    /**
     * @param onKnown receives true for TLS, and adds the handlers that get the bytes
     * @param onClosed runs instead if the connection ends before
     */
    KafkaTlsDetector(Consumer<Boolean> onKnown, Runnable onClosed) {
        this.onKnown = onKnown;
        this.onClosed = onClosed;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        deadline =
                context.executor()
                        .schedule(
                                () -> {
                                    var _ = context.close();
                                },
                                PATIENCE_S,
                                TimeUnit.SECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        deadline.cancel(false);
        onKnown.accept(bytes.getByte(bytes.readerIndex()) == TlsContexts.HANDSHAKE);
        context.fireChannelRead(bytes);
        context.pipeline().remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (deadline.isCancelled()) {
            context.fireChannelInactive();
        } else {
            onClosed.run();
            deadline.cancel(false);
        }
    }
}
