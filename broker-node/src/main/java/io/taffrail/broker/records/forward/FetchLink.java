// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBuf;
import io.taffrail.api.MessageParts;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchClose;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Routing;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;

/**
 * Fetch call to one leader or follower, for all slots of a client's stream that read there. It
 * holds at most one message, and requests the next when the slots have passed on all its responses.
 * If the client does not read, its data stays at the leader. Slots have their own numbers here, as
 * in {@link ProduceLink}. Not thread-safe: used only on the given executor, which runs one task at
 * a time.
 */
public final class FetchLink {
    /** Ticks of 500 ms without a message after which a follower counts as unreachable (P29). */
    private static final int MAX_SILENT_TICKS = 3;

    private static final MethodDescriptor<ByteString, List<ForwardedFetchResponse>> METHOD =
            LogServiceGrpc.getFetchMethod().toBuilder(
                            RawBytesMarshaller.MARSHALLER, ForwardedFetchResponse.MARSHALLER)
                    .build();

    /** Receiver of the leader's responses for one slot. */
    public interface SlotListener {
        /**
         * Called with a response, which may have no records. After it was sent to the client or
         * dropped, the slot must call {@link #next}.
         *
         * @param header response without records and batches; its slot number is the one of this
         *     link
         * @param content encoded records and batches; need not be released
         */
        void answered(FetchResponse header, ByteBuf content);

        /** Called with the last response, from the leader or because the connection broke. */
        void closed(FetchResponse last);
    }

    private record Slot(Elsewhere leader, SlotListener listener) {}

    private final ClientCall<ByteString, List<ForwardedFetchResponse>> call;
    private final Executor executor;
    private final MergedRequests requests;
    private final LongAdder receivedBytes;
    private final Map<Integer, Slot> slots = new LinkedHashMap<>();
    private final Queue<ForwardedFetchResponse> arrived = new ArrayDeque<>();
    private final Set<Integer> holding = new HashSet<>(); // slots that have a response
    private boolean requested;
    private Runnable afterArrived = () -> {};
    private int lastNumber;
    private int silentTicks;
    private boolean over;

    FetchLink(Channel channel, Executor executor, LongAdder receivedBytes) {
        this.receivedBytes = receivedBytes;
        call = channel.newCall(METHOD, CallOptions.DEFAULT.withExecutor(executor));
        this.executor = executor;
        requests = new MergedRequests(this::transmit, executor);
    }

    private void transmit(ByteString message) {
        if (!isOver()) {
            call.sendMessage(message);
        }
    }

    /** Starts the call to the leader. Must be called once, before any other method. */
    void start() {
        call.start(new Answers(), MessageParts.allowed());
        proceed();
    }

    /** Returns whether no more slots can be opened. */
    boolean isOver() {
        return over;
    }

    void onTick() {
        silentTicks = requested ? silentTicks + 1 : 0;
    }

    /** Returns whether the link has waited for a message longer than a serving follower lets it. */
    public boolean isSilent() {
        return silentTicks > MAX_SILENT_TICKS;
    }

    /**
     * Opens a slot at the leader, which must not forward it. Returns the slot's number on this
     * link.
     */
    public int open(FetchOpen asked, Elsewhere leader, SlotListener listener) {
        int number = ++lastNumber;
        slots.put(number, new Slot(leader, listener));
        FetchOpen.Builder open =
                asked.toBuilder()
                        .setTopicId(leader.partition().topicId().toString())
                        .setLeaderEpoch(leader.leaderEpoch())
                        .setRouting(Routing.ROUTING_DIRECT_ONLY);

        send(FetchRequest.newBuilder().setSlot(number).setOpen(open));
        return number;
    }

    /** Grants the leader more credit from the client. */
    public void grant(int slot, Demand demand) {
        send(FetchRequest.newBuilder().setSlot(slot).setDemand(demand));
    }

    /**
     * Sends a request without waiting for room. Requests are small, and there are no more than the
     * client sent.
     */
    private void send(FetchRequest.Builder request) {
        requests.send(request.build().toByteString());
    }

    /** Closes the slot. Its listener is no longer called. */
    public void forget(int slot) {
        if (slots.remove(slot) != null) {
            send(FetchRequest.newBuilder().setSlot(slot).setClose(FetchClose.getDefaultInstance()));
        }
    }

    /** Called when a slot no longer holds its last response. */
    public void next(int slot) {
        holding.remove(slot);
        if (arrived.isEmpty()) {
            requestIfIdle();
        } else if (arrived.element().header().getSlot() == slot) {
            executor.execute(this::proceed); // not inside the work of a slot
        }
    }

    /** Passes on the responses in their order, until one is for a slot that still has one. */
    private void proceed() {
        while (!arrived.isEmpty() && !holding.contains(arrived.element().header().getSlot())) {
            take(arrived.remove());
        }
        if (arrived.isEmpty()) {
            afterArrived.run();
            requestIfIdle();
        }
    }

    private void requestIfIdle() {
        if (holding.isEmpty() && !requested && !over) {
            requested = true;
            call.request(1);
        }
    }

    /** Ends the call without notifying the listeners. */
    void cancel() {
        slots.clear();
        if (!over) {
            over = true;
            call.cancel("the client's stream is over", null);
        }
    }

    private void take(ForwardedFetchResponse answer) {
        FetchResponse header = answer.header();
        receivedBytes.add(header.getCostBytes());
        Slot slot = slots.get(header.getSlot());
        if (slot == null) {
            return; // the slot was closed while this response was in flight
        }
        if (header.hasClosed()) {
            slots.remove(header.getSlot());
            Status why = LeaderErrorTranslator.closed(header.getClosed(), slot.leader());
            slot.listener().closed(header.toBuilder().setClosed(why).build());
        } else {
            holding.add(header.getSlot());
            slot.listener().answered(forwarded(header), answer.content());
        }
    }

    private static FetchResponse forwarded(FetchResponse header) {
        if (!header.hasOpened()) {
            return header;
        }
        FetchResponse.Builder answer = header.toBuilder();
        answer.getOpenedBuilder().setForwarded(true);
        return answer.build();
    }

    private void end(io.grpc.Status status, Metadata trailers) {
        List<Slot> left = new ArrayList<>(slots.values());
        slots.clear();
        for (Slot slot : left) {
            Status why = LeaderErrorTranslator.ended(status, trailers, slot.leader());
            slot.listener().closed(FetchResponse.newBuilder().setClosed(why).build());
        }
    }

    private final class Answers extends ClientCall.Listener<List<ForwardedFetchResponse>> {
        @Override
        public void onHeaders(Metadata headers) {
            requests.allowBy(headers);
        }

        @Override
        public void onMessage(List<ForwardedFetchResponse> answers) {
            requested = false;
            silentTicks = 0;
            arrived.addAll(answers);
            proceed();
        }

        @Override
        public void onClose(io.grpc.Status status, Metadata trailers) {
            over = true;
            afterArrived = () -> end(status, trailers); // the last records and closings come first
            proceed();
        }
    }
}
