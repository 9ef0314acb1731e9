// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Netty handler that counts in {@link ClientMemory} what gRPC holds for a connection: streams, and
 * bytes that wait in both directions. On the connection's event loop.
 */
public final class TransportMemory extends ChannelInboundHandlerAdapter {
    /** Estimated heap of a call with its headers. */
    private static final int STREAM_BYTES = 8 << 10;

    /** Estimated heap of a queued write, without its content. */
    private static final int WRITE_BYTES = 512;

    /** Received bytes for each stream after which all streams are counted again. */
    private static final int RECOUNT_BYTES = 1 << 10;

    private final Http2Connection http2;
    private final ClientMemory.HeldMemory unread;
    private long receivedBytes; // since the last count
    private long unreadBytes;
    private boolean recountScheduled;

    private TransportMemory(Http2Connection http2, ClientMemory.ConnectionUsage share) {
        this.http2 = http2;
        this.unread = new ClientMemory.HeldMemory(share);
    }

    /**
     * Starts to count a connection whose calls hold nothing in gRPC. Returns its share.
     *
     * @param loop runs tasks on the event loop of the connection
     */
    public static ClientMemory.ConnectionUsage watch(
            Channel channel, Executor loop, ClientMemory memory) {
        ClientMemory.ConnectionUsage share =
                memory.open(channel.remoteAddress(), loop, () -> abort(channel));
        channel.closeFuture().addListener(closed -> share.stopCounting());
        return share;
    }

    /**
     * Starts to count a connection. Returns its share.
     *
     * @param loop runs tasks on the event loop of the connection
     */
    public static ClientMemory.ConnectionUsage watch(
            Channel channel, Executor loop, Http2Connection http2, ClientMemory memory) {
        ClientMemory.ConnectionUsage share = watch(channel, loop, memory);
        http2.addListener(
                new Http2ConnectionAdapter() {
                    @Override
                    public void onStreamActive(Http2Stream stream) {
                        share.add(STREAM_BYTES);
                    }

                    @Override
                    public void onStreamClosed(Http2Stream stream) {
                        share.add(-STREAM_BYTES);
                    }
                });
        channel.pipeline().addFirst(new TransportMemory(http2, share)).addLast(new Unsent(share));
        return share;
    }

    /** Closes a connection. {@link Channel#close} would wait for its streams. From any thread. */
    public static void abort(Channel channel) {
        channel.config().setAutoRead(false);
        channel.eventLoop().execute(() -> channel.unsafe().close(channel.voidPromise()));
    }

    @Override
    public void channelUnregistered(ChannelHandlerContext context) {
        context.fireChannelUnregistered();
        if (unread.isEvicted() && context.alloc() instanceof PooledByteBufAllocator pool) {
            // Later, because the handlers release their buffers when they are removed.
            context.executor().execute(() -> emptyThreadCache(pool));
        }
    }

    /**
     * Frees the buffers that this thread keeps for reuse. After an eviction they are spread over
     * most chunks of the pool, so direct memory would stay scarce for the other clients.
     */
    private static void emptyThreadCache(PooledByteBufAllocator pool) {
        pool.trimCurrentThreadCache(); // spares as many buffers as were used since the last call
        pool.trimCurrentThreadCache();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        receivedBytes += ((ByteBuf) message).readableBytes();
        context.fireChannelRead(message);
        if (receivedBytes > (long) RECOUNT_BYTES * http2.numActiveStreams()) {
            recount(context);
        }
    }

    /** Counts the bytes that flow control has let in, and that no handler has asked for yet. */
    private void recount(ChannelHandlerContext context) {
        receivedBytes = 0;
        unreadBytes = 0;
        try {
            http2.forEachActiveStream(stream -> {
                unreadBytes += http2.local().flowController().unconsumedBytes(stream);
                return true;
            });
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
        unread.set(unreadBytes);
        if (unreadBytes > 0 && !recountScheduled) {
            recountScheduled = true;
            var _ =
                    context.executor()
                            .schedule(
                                    () -> {
                                        recountScheduled = false;
                                        recount(context);
                                    },
                                    1,
                                    TimeUnit.SECONDS);
        }
    }

    /** Counts responses until they are written to the socket. */
    private static final class Unsent extends ChannelOutboundHandlerAdapter {
        private final ClientMemory.ConnectionUsage share;

        Unsent(ClientMemory.ConnectionUsage share) {
            this.share = share;
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (message instanceof ByteBufHolder frame) {
                int bytes = WRITE_BYTES + frame.content().readableBytes();
                share.add(bytes);
                promise.addListener(written -> share.add(-bytes));
            }
            var _ = context.write(message, promise);
        }
    }
}
