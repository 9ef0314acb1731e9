// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.records.forward.ProduceLink;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Serves one partition of a client's Produce stream (a slot) that another broker leads. It passes
 * requests to that leader unchanged, and the leader's answers to the client. It ends with the
 * leadership. Requests without an answer then get none, because only the client knows which of them
 * it may send again (P14).
 */
final class ForwardedProduceSlot implements ProduceSlot, ProduceLink.SlotListener {
    private final int number;
    private final Elsewhere leader;
    private final ProduceLink link;
    private final ProduceStreamContext parts;
    private final Owner owner;
    private final Deque<WriteRequest.Origin> unanswered = new ArrayDeque<>();
    private int numberThere;
    private ListenerRegistration leadership = () -> {};
    private Optional<Status> ending = Optional.empty();
    private boolean closed;

    ForwardedProduceSlot(
            int number,
            Elsewhere leader,
            ProduceLink link,
            ProduceStreamContext parts,
            Owner owner) {
        this.number = number;
        this.leader = leader;
        this.link = link;
        this.parts = parts;
        this.owner = owner;
    }

    /** Opens the slot at the leader. */
    void open(ProduceSlotOptions terms) {
        numberThere = link.open(terms.open(), leader, this);
        leadership =
                parts.services()
                        .forwarding()
                        .whenOver(
                                leader,
                                why ->
                                        parts.stream()
                                                .later(() ->
                                                        close(StatusTranslator.toStatus(why))));
    }

    @Override
    public int number() {
        return number;
    }

    // Requests

    @Override
    public void take(WriteRequest request) {
        if (closed || ending.isPresent()) {
            parts.flow().dropped(request);
        } else if (unanswered.size() >= parts.services().limits().maxInFlight()) {
            parts.flow().dropped(request);
            refuse(
                    StatusTranslator.toStatus(
                            ProduceSlot.tooManyInFlight(parts.services().limits())));
        } else {
            unanswered.add(request.origin());
            link.send(
                    numberThere,
                    request.withoutOpen(),
                    request.copyOfSplitBatch(),
                    () -> parts.flow().released(request.heapBytes()));
            request.loan().end();
        }
    }

    @Override
    public void refuse(Status why) {
        if (!closed && ending.isEmpty()) {
            ending = Optional.of(why);
            closeIfSettled();
        }
    }

    // Answers

    @Override
    public void opened(Opened opened) {
        parts.answers().opened(number, opened);
    }

    @Override
    public void acknowledged(ProduceAck ack) {
        WriteRequest.Origin origin = unanswered.poll();
        if (origin == null) {
            return; // the leader sent more answers than it got requests
        }
        parts.answers().ack(ack.toBuilder().setSlot(number).build());
        parts.services()
                .observer()
                .acknowledged(
                        origin.records(),
                        parts.services().clock().nanoTime() - origin.receivedNanos());
        closeIfSettled();
    }

    @Override
    public void idle() {
        parts.answers().idle(number);
    }

    @Override
    public void closed(Status why) {
        close(why);
    }

    private void closeIfSettled() {
        if (ending.isPresent() && unanswered.isEmpty()) {
            close(ending.get());
        }
    }

    private void close(Status why) {
        if (!closed) {
            release();
            owner.onEnd(this, why);
        }
    }

    // Called by the stream

    @Override
    public boolean isIdle() {
        return unanswered.isEmpty();
    }

    @Override
    public void stop() {
        int withdrawn = link.withdraw(numberThere);
        for (int i = 0; i < withdrawn; i++) {
            unanswered.removeLast();
        }
    }

    /** Does nothing, because the leader continues. */
    @Override
    public void finishWrites() {}

    @Override
    public boolean writesAreAnswered() {
        return true;
    }

    @Override
    public void release() {
        closed = true;
        leadership.close();
        unanswered.clear();
        link.forget(numberThere);
    }

    /** Does nothing, because the leader breaks the silence. */
    @Override
    public void breakSilence(long silenceNanos) {}
}
