// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;
import io.taffrail.broker.MemoryPlan;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Allocator of the server's connections. When gRPC's framer asks for the buffer of a response with
 * entries, it gets one to which the entries can be appended without a copy.
 *
 * <p>The framer first asks a response for its length, then the allocator for a buffer, and then
 * lets the response write itself, all on one thread. The request for the length leaves a {@link
 * HandOver} behind. The allocator uses it only for exactly the capacity that the framer will ask
 * for, and the response {@linkplain #claim claims} the buffer by its identity. Both checks are
 * needed because all responses from 1 MiB on ask for the same capacity, and entries must never get
 * into another stream's buffer. If anything differs from this sequence (compression, another
 * transport, another framer), the response is copied.
 */
public final class InjectingAllocator extends PooledByteBufAllocator {
    /**
     * Smallest response that is sent without a copy. Below it, a composite buffer costs more than
     * copying.
     */
    static final int MIN_ANSWER_BYTES = 16 << 10;

    /** Length of the framer's prefix: one byte for "not compressed" and four for the length. */
    static final int PREFIX_BYTES = 5;

    private static final int MAX_FRAMER_CAPACITY = 1 << 20;

    private final FastThreadLocal<HandOver> expected = new FastThreadLocal<>();
    private final AtomicLong injections = new AtomicLong();

    public InjectingAllocator(MemoryPlan memory) {
        super(
                true,
                defaultNumHeapArena(),
                Math.min(defaultNumDirectArena(), memory.maxDirectArenas()),
                defaultPageSize(),
                defaultMaxOrder(),
                defaultSmallCacheSize(),
                defaultNormalCacheSize(),
                defaultUseCacheForAllThreads());
    }

    /** Returns how many responses were sent without a copy so far. */
    public long injections() {
        return injections.get();
    }

    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        HandOver handOver = expected.getIfExists();
        if (handOver == null || handOver.given != null || initialCapacity != handOver.capacity) {
            return super.buffer(initialCapacity, maxCapacity);
        }
        handOver.given = growing(handOver.headBytes);
        return handOver.given;
    }

    /**
     * Returns a buffer that has room for the head and takes whole buffers as further components.
     */
    private CompositeByteBuf growing(int headBytes) {
        ByteBuf head = directBuffer(headBytes, headBytes).writerIndex(headBytes);
        return compositeDirectBuffer(Integer.MAX_VALUE).addComponent(false, head);
    }

    /** Prepares the buffer that the framer will ask for next, for {@code message}. */
    void expect(ResponseBytes message, int messageBytes, int headerBytes) {
        if (messageBytes < MIN_ANSWER_BYTES) {
            expected.remove();
            return;
        }
        int capacity = Math.min(MAX_FRAMER_CAPACITY, PREFIX_BYTES + messageBytes);
        expected.set(new HandOver(message, capacity, PREFIX_BYTES + headerBytes));
    }

    /**
     * Returns the buffer that the framer got for {@code message}. Returns empty if it got none, or
     * if the buffer contains more than the prefix. Also discards what {@link #expect} prepared on
     * this thread.
     */
    Optional<CompositeByteBuf> claim(ResponseBytes message, int messageBytes) {
        HandOver handOver = expected.getIfExists();
        expected.remove();
        if (handOver == null || handOver.message != message || handOver.given == null) {
            return Optional.empty();
        }
        CompositeByteBuf given = handOver.given;
        boolean holdsPrefix =
                given.readableBytes() == PREFIX_BYTES
                        && given.getByte(0) == 0
                        && given.getInt(1) == messageBytes;
        return holdsPrefix ? Optional.of(given) : Optional.empty();
    }

    /**
     * Discards what {@link #expect} prepared for the message. Called after the message, sent or
     * not.
     */
    void forget(ResponseBytes message) {
        HandOver handOver = expected.getIfExists();
        if (handOver != null && handOver.message == message) {
            expected.remove();
        }
    }

    void countInjection() {
        injections.incrementAndGet();
    }

    /** Request that the framer is expected to make next on this thread. */
    private static final class HandOver {
        private final ResponseBytes message;
        private final int capacity;
        private final int headBytes;
        private CompositeByteBuf given;

        private HandOver(ResponseBytes message, int capacity, int headBytes) {
            this.message = message;
            this.capacity = capacity;
            this.headBytes = headBytes;
        }
    }
}
