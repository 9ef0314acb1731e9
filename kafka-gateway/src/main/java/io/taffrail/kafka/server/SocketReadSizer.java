// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import io.netty.channel.Channel;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.taffrail.kafka.memory.GatewayMemoryPlan;

/**
 * Tells Netty how much to read from the socket of one Kafka client. A read reaches little beyond
 * the request for which memory is reserved, so that thousands of connections can wait with a small
 * buffer each. For the channel's event loop.
 */
final class SocketReadSizer extends DefaultMaxMessagesRecvByteBufAllocator {
    private static final int LARGEST_BYTES = 64 << 10;

    private final Channel channel;

    SocketReadSizer(Channel channel) {
        super(/* maxMessagesPerRead= */ 16);
        this.channel = channel;
    }

    @Override
    @SuppressWarnings("deprecation") // Netty's interface returns its old type
    public Handle newHandle() {
        return new MaxMessageHandle() {
            @Override
            public int guess() {
                KafkaConnection connection = channel.pipeline().get(KafkaConnection.class);
                return Math.clamp(
                        connection == null ? 0 : connection.missingBytes(),
                        GatewayMemoryPlan.FREE_BYTES,
                        LARGEST_BYTES);
            }
        };
    }
}
