// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * Checks that the Kafka client of a request which has waited is still connected (A5). A producer
 * that times out closes its socket and sends the request again, but its operating system still
 * delivers the first copy. Only a write reveals that: the first one is answered with a reset, and
 * the second one fails. So the check sends the first two bytes of the response's size ahead. For
 * the channel's event loop.
 */
final class AbandonedRequestCheck {
    /** Time for the reset to arrive. A client that leaves during the check is not noticed. */
    private static final int ROUND_TRIP_MS = 10;

    private boolean hasPassed;

    /**
     * Begins the check. If the client has left, {@code onLeft} runs instead of {@code onPassed}.
     */
    AbandonedRequestCheck(Channel channel, Runnable onPassed, Runnable onLeft) {
        Runnable second =
                () ->
                        write(
                                channel,
                                () -> {
                                    hasPassed = true;
                                    onPassed.run();
                                },
                                onLeft);
        write(
                channel,
                () -> {
                    var _ =
                            channel.eventLoop()
                                    .schedule(second, ROUND_TRIP_MS, TimeUnit.MILLISECONDS);
                },
                onLeft);
    }

    private static void write(Channel channel, Runnable onWritten, Runnable onLeft) {
        var _ =
                channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[1]))
                        .addListener(written -> (written.isSuccess() ? onWritten : onLeft).run());
    }

    boolean hasPassed() {
        return hasPassed;
    }

    /** Returns the part of the response that the check has not sent. */
    ByteBuf restOf(ByteBuf response) {
        if (response.readShort() != 0) {
            response.release();
            throw new IllegalStateException("a short response has more than 64 KiB");
        }
        return response;
    }
}
