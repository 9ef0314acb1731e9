// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.ssl.SslContext;
import io.taffrail.model.HostPort;
import java.util.Optional;

/**
 * Configures Netty's reads and writes for the gRPC connections that carry records, on servers and
 * clients. By default, Netty moves only 64 KiB with each system call, and consuming is a quarter
 * slower.
 */
public final class SocketOptions {
    /**
     * Limit of the frames for one write. It costs no memory, because frames are views of queued
     * messages.
     */
    private static final WriteBufferWaterMark WRITES = new WriteBufferWaterMark(1 << 20, 2 << 20);

    /**
     * Sizes of reads. They grow only while a connection fills them. After four, the next connection
     * has its turn.
     */
    private static final RecvByteBufAllocator READS =
            new AdaptiveRecvByteBufAllocator(64, 2048, 256 << 10).maxMessagesPerRead(4);

    @SuppressWarnings("deprecation") // applications may have Netty 4.1, which lacks the new name
    private static final ChannelOption<RecvByteBufAllocator> READ_SIZES =
            ChannelOption.RCVBUF_ALLOCATOR;

    private SocketOptions() {}

    /** Sets the options for the connections that a server accepts. */
    public static NettyServerBuilder apply(NettyServerBuilder server) {
        return server.withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITES)
                .withChildOption(READ_SIZES, READS);
    }

    /**
     * Returns the builder of a channel, with TLS if there is a context. gRPC's own pool has small
     * chunks, which it frees and allocates all the time.
     */
    public static NettyChannelBuilder channel(HostPort address, Optional<SslContext> tls) {
        NettyChannelBuilder channel =
                NettyChannelBuilder.forAddress(address.host(), address.port())
                        .intercept(
                                new IdleChannelRaceWorkaround()); // the first one is the innermost
        tls.ifPresentOrElse(channel::sslContext, () -> LargeFrames.use(channel));
        return channel.withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITES)
                .withOption(READ_SIZES, READS)
                .withOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT);
    }
}
