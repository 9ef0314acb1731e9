// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.MessageParts;
import io.taffrail.api.internal.v1.ReplicaMarks;
import io.taffrail.api.internal.v1.ReplicaServiceGrpc;
import io.taffrail.api.internal.v1.ReplicateRequest;
import io.taffrail.api.internal.v1.SubscriptionClose;
import io.taffrail.api.internal.v1.SubscriptionOpen;
import io.taffrail.broker.transport.stream.UniqueQueue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * Runs the follower's end of one Replicate call. It passes the leader's messages to each
 * partition's {@code FetcherSlot}, grants credit, and cancels the call if the leader falls silent.
 * It collects the requests of all partitions, and sends them together after the responses that have
 * arrived are handled. Belongs to the fetcher's thread.
 */
final class FetcherCall extends ClientCall.Listener<ReplicaPush> {
    /** Number of responses that gRPC may deliver before earlier ones are handled. */
    private static final int PREFETCH = 64;

    private static final int MAX_ITEMS = 1000;

    private final ReplicaFetcher fetcher;
    private final ClientCall<ReplicateRequest, ReplicaPush> call;
    private final CreditWindow credit;
    private final Queue<SubscriptionOpen> opens = new ArrayDeque<>();
    private final Queue<SubscriptionClose> closes = new ArrayDeque<>();
    private final UniqueQueue<FetcherSlot> acksDue = new UniqueQueue<>();
    private boolean flushQueued;
    private boolean heard;
    private long heardNanos;
    private long tickedNanos;
    private boolean over;

    private FetcherCall(ReplicaFetcher fetcher, ClientCall<ReplicateRequest, ReplicaPush> call) {
        this.fetcher = fetcher;
        this.call = call;
        CatchUpThrottle.StreamAllowance throttle = fetcher.environment().throttle().newShare();
        ReplicationTrafficClass traffic = fetcher.traffic();
        this.credit =
                new CreditWindow(
                        fetcher.limits().creditBytes(traffic),
                        traffic == ReplicationTrafficClass.CATCH_UP
                                ? throttle::take
                                : wanted -> wanted);
        this.heardNanos = fetcher.nanoTime();
        this.tickedNanos = heardNanos;
    }

    /** Starts a call. Must not block. */
    static FetcherCall start(ReplicaFetcher fetcher, Channel channel) {
        MethodDescriptor<ReplicateRequest, ReplicaPush> method =
                ReplicaServiceGrpc.getReplicateMethod().toBuilder(
                                ReplicaServiceGrpc.getReplicateMethod().getRequestMarshaller(),
                                new ReplicaPushMarshaller(fetcher.environment().buffers()))
                        .build();
        ClientCall<ReplicateRequest, ReplicaPush> call =
                channel.newCall(method, CallOptions.DEFAULT.withExecutor(fetcher.thread()));
        FetcherCall started = new FetcherCall(fetcher, call);
        call.start(started, MessageParts.allowed());
        call.request(PREFETCH);
        call.sendMessage(
                ReplicateRequest.newBuilder()
                        .setStream(
                                fetcher.environment()
                                        .follower()
                                        .streamTo(fetcher.leaderId(), fetcher.traffic()))
                        .setCreditBytes(started.credit.grant())
                        .build());
        return started;
    }

    // Called by gRPC

    @Override
    public void onMessage(ReplicaPush push) {
        if (over) {
            push.discard();
            return;
        }
        heard = true;
        heardNanos = fetcher.nanoTime();
        fetcher.heard();
        if (push.parts().isEmpty()) {
            take(push);
        } else {
            push.parts().forEach(this::take);
        }
        call.request(1);
    }

    private void take(ReplicaPush push) {
        Optional<FetcherSlot> addressed = fetcher.slot(push.header().getSlot());
        if (addressed.isPresent()) {
            addressed.get().add(this, push);
        } else {
            consumed(push.entries().remaining());
            push.discard();
        }
        for (ReplicaMarks marks : push.header().getMarksList()) {
            fetcher.slot(marks.getSlot()).ifPresent(slot -> slot.take(marks));
        }
        addressed.ifPresent(
                FetcherSlot::takeInbox); // last, so that a run and its marks are one step
    }

    @Override
    public void onReady() {
        flush();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        over = true;
        fetcher.ended(this, status);
    }

    // Messages of the slots

    void open(SubscriptionOpen open) {
        opens.add(open);
        flushSoon();
    }

    void close(SubscriptionClose close) {
        closes.add(close);
        flushSoon();
    }

    /** Sends the slot's acknowledgement soon, if it has changed. */
    void acknowledge(FetcherSlot slot) {
        acksDue.add(slot);
        flushSoon();
    }

    /** Called when bytes of entries were appended or dropped. */
    void consumed(long bytes) {
        credit.consumed(bytes);
        if (credit.isDue()) {
            flushSoon();
        }
    }

    private void flushSoon() {
        if (!flushQueued) {
            flushQueued = true;
            fetcher.later(() -> {
                flushQueued = false;
                flush();
            });
        }
    }

    /**
     * Sends what is collected. If the leader is slow, acknowledgements stay here, and only the
     * newest is sent.
     */
    private void flush() {
        if (!over && call.isReady() && (hasNews() || credit.isDue())) {
            ReplicateRequest message = gather();
            if (message.getSerializedSize() > 0) {
                call.sendMessage(message);
            }
            if (hasNews()) {
                flushSoon();
            }
        }
    }

    private boolean hasNews() {
        return !acksDue.isEmpty() || !closes.isEmpty() || !opens.isEmpty();
    }

    private ReplicateRequest gather() {
        ReplicateRequest.Builder message = ReplicateRequest.newBuilder();
        while (!acksDue.isEmpty() && message.getAcksCount() < MAX_ITEMS) {
            acksDue.removeFirst().acknowledgement().ifPresent(message::addAcks);
        }
        while (!closes.isEmpty() && message.getClosesCount() < MAX_ITEMS) {
            message.addCloses(closes.remove());
        }
        while (!opens.isEmpty() && message.getOpensCount() < MAX_ITEMS) {
            message.addOpens(opens.remove());
        }
        if (credit.isDue()) {
            message.setCreditBytes(credit.grant());
        }
        return message.build();
    }

    // Timeouts and the end

    void tick() {
        long now = fetcher.nanoTime();
        Duration patience = heard ? fetcher.limits().silence() : fetcher.limits().firstWord();
        if (now - tickedNanos > patience.toNanos() / 2) {
            heardNanos = now; // this process was paused, not the leader
        }
        tickedNanos = now;
        if (now - heardNanos > patience.toNanos()) {
            cancel("the leader has been silent for " + patience);
            fetcher.ended(this, Status.CANCELLED.withDescription("silence"));
        } else {
            flush();
        }
    }

    void cancel(String why) {
        over = true;
        call.cancel(why, null);
    }
}
