// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.taffrail.api.MessageParts;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the messages with parts between a forwarding broker and a leader. */
class MergedLinksTest {
    private static final Elsewhere LEADER =
            new Elsewhere(
                    new TopicPartition("t", new TopicId(1, 2), 0), 1, new HostPort("leader", 1), 1);

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private final Leader leader = new Leader();

    /** Channel with one call, whose messages the test reads and writes. */
    private static final class Leader extends Channel {
        final List<ByteString> received = new ArrayList<>();
        Metadata requestHeaders;
        ClientCall.Listener<?> link;
        Consumer<FetchResponse> answer;
        int requested;

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    requestHeaders = headers;
                    link = listener;
                    answer =
                            response ->
                                    listener.onMessage(
                                            method.parseResponse(
                                                    response.toByteString().newInput()));
                }

                @Override
                public void request(int count) {
                    requested += count;
                }

                @Override
                public void sendMessage(Q message) {
                    received.add((ByteString) message);
                }

                @Override
                public void cancel(String why, Throwable cause) {}

                @Override
                public void halfClose() {}
            };
        }

        @Override
        public String authority() {
            return "leader";
        }
    }

    private void endTurn() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private FetchLink fetchLinkWithTwoSlots() {
        FetchLink link = new FetchLink(leader, tasks::add, new LongAdder());
        link.start();
        leader.link.onHeaders(MessageParts.allowed());
        for (String name : List.of("a", "b")) {
            var _ =
                    link.open(
                            FetchOpen.getDefaultInstance(),
                            LEADER,
                            new FetchLink.SlotListener() {
                                @Override
                                public void answered(FetchResponse header, ByteBuf content) {
                                    events.add(name + header.getHighWatermark());
                                }

                                @Override
                                public void closed(FetchResponse last) {
                                    events.add(name + " closed with " + last.getClosed().getCode());
                                }
                            });
        }
        return link;
    }

    private static FetchResponse.Builder response(int slot, long highWatermark) {
        return FetchResponse.newBuilder().setSlot(slot).setHighWatermark(highWatermark);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theBatchesOfOneTurnLeaveAsOneMessageIfTheLeaderTakesThat(boolean takesParts)
            throws IOException {
        ProduceLink link = new ProduceLink(leader, tasks::add, new LongAdder());
        link.start();
        leader.link.onHeaders(takesParts ? MessageParts.allowed() : new Metadata());

        link.send(1, ByteString.EMPTY, ByteString.EMPTY, () -> {});
        link.send(2, ByteString.EMPTY, ByteString.EMPTY, () -> {});
        endTurn();

        List<ProduceRequest> messages = new ArrayList<>();
        for (ByteString message : leader.received) {
            messages.add(ProduceRequest.parseFrom(message));
        }
        assertThat(messages).hasSize(takesParts ? 1 : 2);
        assertThat(takesParts ? messages.get(0).getPartsList() : messages)
                .extracting(ProduceRequest::getSlot)
                .containsExactly(1, 2);
    }

    @Test
    void theFetchRequestsOfOneTurnLeaveAsOneMessage() throws IOException {
        var _ = fetchLinkWithTwoSlots();
        endTurn();

        assertThat(leader.received).hasSize(1);
        assertThat(FetchRequest.parseFrom(leader.received.get(0)).getPartsCount()).isEqualTo(2);
        assertThat(MessageParts.allowedBy(leader.requestHeaders)).isPositive();
    }

    @Test
    void aSlotGetsOnePartAtATimeAndTheNextMessageWaitsForAll() {
        FetchLink link = fetchLinkWithTwoSlots();

        leader.answer.accept(
                FetchResponse.newBuilder()
                        .addParts(response(1, 1))
                        .addParts(response(2, 1))
                        .addParts(response(1, 2))
                        .build());
        assertThat(events).containsExactly("a1", "b1");
        link.next(2);
        link.next(1);
        endTurn();

        assertThat(events).containsExactly("a1", "b1", "a2");
        assertThat(leader.requested).isEqualTo(1);
        link.next(1);
        assertThat(leader.requested).isEqualTo(2);
    }

    @Test
    void theEndOfTheCallOvertakesNoPart() {
        FetchLink link = fetchLinkWithTwoSlots();
        leader.answer.accept(
                FetchResponse.newBuilder()
                        .addParts(response(1, 1))
                        .addParts(
                                response(1, 1)
                                        .setClosed(com.google.rpc.Status.getDefaultInstance()))
                        .build());

        leader.link.onClose(Status.UNAVAILABLE, new Metadata());
        assertThat(events).containsExactly("a1");
        link.next(1);
        endTurn();

        assertThat(events).containsExactly("a1", "a closed with 0", "b closed with 14");
    }
}
