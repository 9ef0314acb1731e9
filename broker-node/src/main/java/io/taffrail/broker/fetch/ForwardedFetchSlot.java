// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import com.google.rpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.forward.FetchLink;
import io.taffrail.broker.replication.PartitionLookup.Elsewhere;
import io.taffrail.broker.stream.ByteBudget;
import io.taffrail.broker.stream.StreamResponse;
import java.util.Optional;

/**
 * Slot for a partition that another broker leads. Passes the client's credit to that leader, and
 * the leader's responses to the client, one at a time. Ends with the leadership. On the stream's
 * thread.
 */
final class ForwardedFetchSlot implements FetchSlot, FetchLink.SlotListener {
    private record Arrived(FetchResponse header, ByteBuf content) {}

    private final int number;
    private final Elsewhere leader;
    private final FetchLink link;
    private final FetchParts parts;
    private final Owner owner;
    private int numberThere;
    private Subscription leadership = () -> {};
    private Arrived arrived; // null: none
    private boolean ended;

    ForwardedFetchSlot(
            int number, Elsewhere leader, FetchLink link, FetchParts parts, Owner owner) {
        this.number = number;
        this.leader = leader;
        this.link = link;
        this.parts = parts;
        this.owner = owner;
    }

    /**
     * Opens the slot at the leader.
     *
     * @param granted credit that the client has granted so far
     */
    void open(FetchOpen open, Demand granted) {
        numberThere = link.open(open, granted, leader, this);
        leadership =
                parts.services()
                        .environment()
                        .forwarding()
                        .whenOver(
                                leader,
                                why ->
                                        parts.stream()
                                                .later(() -> end(StatusTranslator.toStatus(why))));
    }

    @Override
    public int number() {
        return number;
    }

    // Requests of the client

    @Override
    public void grant(Demand demand) {
        link.grant(numberThere, demand);
    }

    /** Does nothing, because the stream half-closes its links to all leaders. */
    @Override
    public void onHalfClose() {}

    @Override
    public void close() {
        link.close(numberThere);
    }

    // Responses of the leader

    @Override
    public void answered(FetchResponse header, ByteBuf content) {
        arrived = new Arrived(header, content);
        parts.pump().enqueue(this);
    }

    @Override
    public void closed(FetchResponse last) {
        if (!ended) {
            release();
            owner.onEnd(this, last.toBuilder().setSlot(number).build());
        }
    }

    /** Sends the response that has arrived, if there is memory for it. */
    @Override
    public boolean step() {
        if (ended || arrived == null) {
            return false;
        }
        int contentBytes = arrived.content().readableBytes();
        Optional<ByteBudget.Charge> room =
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
    private StreamResponse answer(FetchResponse header, ByteBuf content, ByteBudget.Charge charge) {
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

    /** Does nothing, because the leader sends the state of a quiet partition. */
    @Override
    public void onTick(long nowNanos, long quietNanos) {}

    @Override
    public void end(Status why) {
        if (!ended) {
            closed(FetchResponse.newBuilder().setClosed(why).build());
        }
    }

    @Override
    public void release() {
        ended = true;
        leadership.close();
        parts.pump().forget(this);
        dropArrived();
        link.forget(numberThere);
    }
}
