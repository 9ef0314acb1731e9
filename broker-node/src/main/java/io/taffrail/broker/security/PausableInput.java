// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Netty handler that can stop the input of a connection for a while. Turning off its automatic
 * reads is not enough, because the HTTP/2 handler then asks for each read itself. On the
 * connection's event loop.
 */
final class PausableInput extends ChannelDuplexHandler {
    /**
     * Bytes that are passed on at a time after a pause, because one read can contain thousands of
     * calls.
     */
    private static final int STEP_BYTES = 1 << 10;

    private static final long CAUTION_SECONDS = 10;

    private final Queue<ByteBuf> waiting = new ArrayDeque<>();
    private ChannelHandlerContext context; // set when it is added
    private Future<?> timer = CompletableFuture.completedFuture(null);
    private boolean paused;
    private boolean cautious;

    @Override
    public void handlerAdded(ChannelHandlerContext own) {
        context = own;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext own) {
        timer.cancel(false);
        waiting.forEach(ByteBuf::release);
        waiting.clear();
    }

    void pause(long nanos) {
        paused = true;
        cautious = true;
        context.channel().config().setAutoRead(false);
        timer.cancel(false);
        timer = context.executor().schedule(this::resume, nanos, TimeUnit.NANOSECONDS);
    }

    private void resume() {
        paused = false;
        timer =
                context.executor()
                        .schedule(
                                () -> {
                                    cautious = false;
                                },
                                CAUTION_SECONDS,
                                TimeUnit.SECONDS);
        passOn();
        context.fireChannelReadComplete();
        context.channel().config().setAutoRead(!paused);
    }

    @Override
    public void read(ChannelHandlerContext own) {
        if (!paused) {
            own.read();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext own, Object message) {
        waiting.add((ByteBuf) message);
        passOn();
    }

    private void passOn() {
        while (!paused && !waiting.isEmpty()) {
            ByteBuf next = waiting.element();
            context.fireChannelRead(
                    cautious && next.readableBytes() > STEP_BYTES
                            ? next.readBytes(STEP_BYTES)
                            : waiting.remove());
        }
    }
}
