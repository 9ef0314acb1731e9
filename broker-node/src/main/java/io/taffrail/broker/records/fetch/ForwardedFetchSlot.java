// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.records.forward.FetchLink;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads one partition of a client's Fetch stream (a slot) through another broker. It passes the
 * client's credit to that broker, and that broker's responses to the client, one at a time. Runs on
 * the stream's thread.
 */
final class ForwardedFetchSlot implements SlotSource, SlotSender.Slot, FetchLink.SlotListener {
    /**
     * Time for the first response. The link may have been silent before, because it had no slot at
     * a follower.
     */
    private static final long OPENING_NANOS = Duration.ofMillis(1_500).toNanos();

    private record Arrived(FetchResponse header, ByteBuf content) {}

    private final int number;
    private final FetchLink link;
    private final FetchStreamContext parts;
    private final Consumer<FetchResponse> onEnd;
    private int numberThere;
    private long openedNanos;
    private Arrived arrived; // null: none
    private boolean ended;

    ForwardedFetchSlot(
            int number, FetchLink link, FetchStreamContext parts, Consumer<FetchResponse> onEnd) {
        this.number = number;
        this.link = link;
        this.parts = parts;
        this.onEnd = onEnd;
    }

    void open(FetchOpen open, Elsewhere leader) {
        openedNanos = parts.services().environment().clock().nanoTime();
        numberThere = link.open(open, leader, this);
    }

    @Override
    public void grant(Demand demand) {
        link.grant(numberThere, demand);
    }

    @Override
    public boolean isStalled(long nowNanos) {
        return link.isSilent() && nowNanos - openedNanos > OPENING_NANOS;
    }

    // Responses of the other broker

    @Override
    public void answered(FetchResponse header, ByteBuf content) {
        arrived = new Arrived(header, content);
        parts.pump().enqueue(this);
    }

    @Override
    public void closed(FetchResponse last) {
        if (!ended) {
            release();
            onEnd.accept(last.toBuilder().setSlot(number).build());
        }
    }

    /** Sends the response that has arrived, if there is memory for it. */
    @Override
    public boolean step() {
        if (ended || arrived == null) {
            return false;
        }
        int contentBytes = arrived.content().readableBytes();
        Optional<ResponseMemoryBudget.Charge> room =
                contentBytes == 0 ? Optional.empty() : parts.pump().reserve(this, contentBytes);
        if (contentBytes > 0 && room.isEmpty()) {
            return false;
        }
        FetchResponse header = arrived.header().toBuilder().setSlot(number).build();
        parts.responses()
                .accept(
                        room.map(charge -> answer(header, arrived.content(), charge))
                                .orElseGet(() -> StreamResponse.of(header)));
        parts.services().observer().served(header.getCostBytes(), header.getCostRecords());
        dropArrived();
        return false;
    }

    /**
     * Creates the response. Corrects the charge first, because the budget may have reserved less
     * than the content needs.
     */
    private StreamResponse answer(
            FetchResponse header, ByteBuf content, ResponseMemoryBudget.Charge charge) {
        charge.resize(content.readableBytes());
        boolean complete = false;
        try {
            ByteBuf sendable =
                    parts.services().injecting().map(pool -> copied(content, pool)).orElse(content);
            complete = true;
            return StreamResponse.of(header, sendable, charge);
        } finally {
            if (!complete) {
                charge.release(); // no buffer was allocated, so nothing must count
            }
        }
    }

    private static ByteBuf copied(ByteBuf content, ByteBufAllocator pool) {
        return pool.directBuffer(content.readableBytes()).writeBytes(content);
    }

    private void dropArrived() {
        if (arrived != null) {
            arrived = null;
            link.next(numberThere);
        }
    }

    @Override
    public void release() {
        ended = true;

        parts.pump().forget(this);
        dropArrived();
        link.forget(numberThere);
    }
}
