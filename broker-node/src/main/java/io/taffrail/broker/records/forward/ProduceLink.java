// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.api.v1.Routing;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;

/**
 * Produce call to one leader, for all slots of a client's stream whose partitions it leads. Each
 * slot gets a number that is never used again on this link, so that late responses for a closed
 * slot do not reach a later one.
 *
 * <p>Requests wait here until the connection has room for them. They still count towards the limit
 * of the client's stream, which stops reading when the limit is reached. Not thread-safe: used only
 * on the given executor, which runs one task at a time.
 */
public final class ProduceLink {
    private static final MethodDescriptor<ByteString, ProduceResponse> METHOD =
            LogServiceGrpc.getProduceMethod().toBuilder(
                            RawBytesMarshaller.MARSHALLER,
                            LogServiceGrpc.getProduceMethod().getResponseMarshaller())
                    .build();

    /** Receiver of the leader's responses for one slot. */
    public interface SlotListener {
        void opened(Opened opened);

        /** Called with the acknowledgement of the oldest request without one. */
        void acknowledged(ProduceAck ack);

        /** Called when the leader shows that it is alive but has nothing to acknowledge. */
        void idle();

        /**
         * Called when the leader closed the slot or the connection broke. No other call follows.
         */
        void closed(Status why);
    }

    private record Slot(Elsewhere leader, SlotListener listener) {}

    /**
     * Request that waits for room on the connection. {@code taken} runs when it no longer waits.
     */
    private record Unsent(int slot, boolean opens, ByteString message, Runnable taken) {}

    private final ClientCall<ByteString, ProduceResponse> call;
    private final Map<Integer, Slot> slots = new LinkedHashMap<>();
    private final Queue<Unsent> unsent = new ArrayDeque<>();
    private final MergedRequests requests;
    private final LongAdder sentBytes;
    private int lastNumber;
    private boolean over;

    ProduceLink(Channel channel, Executor executor, LongAdder sentBytes) {
        this.sentBytes = sentBytes;
        call = channel.newCall(METHOD, CallOptions.DEFAULT.withExecutor(executor));
        requests = new MergedRequests(this::transmit, executor);
    }

    private void transmit(ByteString message) {
        if (!over) {
            sentBytes.add(message.size());
            call.sendMessage(message);
        }
    }

    /** Starts the call to the leader. Must be called once, before any other method. */
    void start() {
        call.start(new Answers(), new Metadata());
        call.request(1);
    }

    /** Returns whether the call has ended. */
    boolean isOver() {
        return over;
    }

    /**
     * Opens a slot at the leader, which must not forward it. Returns the slot's number on this
     * link.
     */
    public int open(ProduceOpen asked, Elsewhere leader, SlotListener listener) {
        int number = ++lastNumber;
        slots.put(number, new Slot(leader, listener));
        ProduceOpen open =
                asked.toBuilder()
                        .setTopicId(leader.partition().topicId().toString())
                        .setLeaderEpoch(leader.leaderEpoch())
                        .setRouting(Routing.ROUTING_DIRECT_ONLY)
                        .build();
        ProduceRequest request = ProduceRequest.newBuilder().setSlot(number).setOpen(open).build();
        send(new Unsent(number, true, request.toByteString(), () -> {}));
        return number;
    }

    /**
     * Sends a request for an open slot.
     *
     * @param request request as the client sent it; {@code slot} replaces its slot number
     * @param batch further field of the request, or empty. It stays last, so that the leader need
     *     not copy its records
     * @param taken runs when this link no longer holds the request, whether it was sent or not
     */
    public void send(int slot, ByteString request, ByteString batch, Runnable taken) {
        ByteString number = ProduceRequest.newBuilder().setSlot(slot).build().toByteString();
        send(
                new Unsent(
                        slot,
                        false,
                        request.concat(number).concat(batch),
                        taken)); // protobuf uses the last value of a field
    }

    private void send(Unsent request) {
        unsent.add(request);
        sendAll();
    }

    private void sendAll() {
        while (!over && call.isReady() && !unsent.isEmpty()) {
            Unsent next = unsent.remove();
            requests.send(next.message());
            next.taken().run();
        }
    }

    /** Drops the slot's requests that were not sent yet. Returns their number. */
    public int withdraw(int slot) {
        List<Unsent> withdrawn =
                unsent.stream().filter(next -> next.slot() == slot && !next.opens()).toList();
        unsent.removeAll(withdrawn);
        withdrawn.forEach(next -> next.taken().run());
        return withdrawn.size();
    }

    /** Does the same as {@link #withdraw}, and no longer calls the slot's listener. */
    public void forget(int slot) {
        slots.remove(slot);
        int _ = withdraw(slot);
    }

    /** Ends the call without notifying the listeners. */
    void cancel() {
        slots.clear();
        dropUnsent();
        if (!over) {
            over = true;
            call.cancel("the client's stream is over", null);
        }
    }

    private void dropUnsent() {
        List<Unsent> dropped = new ArrayList<>(unsent);
        unsent.clear();
        dropped.forEach(next -> next.taken().run());
    }

    private void take(ProduceResponse response) {
        for (ProduceAck ack : response.getAcksList()) {
            Slot slot = slots.get(ack.getSlot());
            if (slot != null) {
                slot.listener().acknowledged(ack);
            }
        }
        Slot slot = slots.get(response.getSlot());
        if (slot == null) {
            return;
        }
        if (response.hasOpened()) {
            slot.listener().opened(response.getOpened().toBuilder().setForwarded(true).build());
        } else if (response.hasClosed()) {
            slots.remove(response.getSlot());
            slot.listener()
                    .closed(LeaderErrorTranslator.closed(response.getClosed(), slot.leader()));
        } else if (response.getAcksCount() == 0) {
            slot.listener().idle();
        }
    }

    private void end(io.grpc.Status status, Metadata trailers) {
        over = true;
        List<Slot> left = new ArrayList<>(slots.values());
        slots.clear();
        dropUnsent();
        for (Slot slot : left) {
            slot.listener().closed(LeaderErrorTranslator.ended(status, trailers, slot.leader()));
        }
    }

    private final class Answers extends ClientCall.Listener<ProduceResponse> {
        @Override
        public void onHeaders(Metadata headers) {
            requests.allowBy(headers);
        }

        @Override
        public void onReady() {
            sendAll();
        }

        @Override
        public void onMessage(ProduceResponse response) {
            take(response);
            call.request(1);
        }

        @Override
        public void onClose(io.grpc.Status status, Metadata trailers) {
            end(status, trailers);
        }
    }
}
