// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.api.ProduceFrame;
import io.taffrail.api.v1.Acks;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Produce stream of one connection, with a slot for each partition. For the caller's thread. */
public final class Appends implements AutoCloseable {
    /** A slot cannot be closed, so a stream with this many is replaced. A broker allows 10,000. */
    private static final int MANY_SLOTS = 5_000;

    /**
     * Acknowledgement of a batch.
     *
     * @param usesAppendTime whether the topic replaces the time of its records
     */
    public record Stored(ProduceAck ack, boolean usesAppendTime) {}

    private record Key(Partition partition, Acks acks) {}

    private static final class Slot {
        final Key key;
        final int number;
        final Deque<CompletableFuture<Stored>> unanswered = new ArrayDeque<>(2);

        /** Batches that wait for {@link #opened}, which has the topic's limit. */
        final Deque<ConvertedBatch> unsent = new ArrayDeque<>(1);

        Opened opened; // null until the broker has answered

        Slot(Key key, int number) {
            this.key = key;
            this.number = number;
        }
    }

    private final Caller caller;
    private Link link; // null until it is needed

    public Appends(Caller caller) {
        this.caller = caller;
    }

    /** Appends a batch after all earlier ones of its partition. */
    public CompletableFuture<Stored> append(
            Partition partition, Acks acks, int timeoutMs, ConvertedBatch batch) {
        if (link != null && link.unansweredCount == 0 && link.lastNumber >= MANY_SLOTS) {
            close();
        }
        if (link == null) {
            link = new Link();
        }
        return link.send(new Key(partition, acks), timeoutMs, batch);
    }

    @Override
    public void close() {
        if (link != null) {
            link.call.cancel("the connection needs this stream no longer", null);
            link = null;
        }
    }

    private final class Link extends ClientCall.Listener<ProduceResponse> {
        private final Map<Key, Slot> byKey = new HashMap<>();
        private final Map<Integer, Slot> byNumber = new HashMap<>();
        private final ClientCall<ProduceFrame, ProduceResponse> call =
                caller.stream(ProduceFrame.METHOD, this);
        private int lastNumber;
        private int unansweredCount;

        CompletableFuture<Stored> send(Key key, int timeoutMs, ConvertedBatch batch) {
            Slot slot = byKey.computeIfAbsent(key, absent -> open(absent, timeoutMs));
            CompletableFuture<Stored> stored = new CompletableFuture<>();
            slot.unanswered.add(stored);
            unansweredCount++;
            slot.unsent.add(batch);
            sendIfOpen(slot);
            return stored;
        }

        private Slot open(Key key, int timeoutMs) {
            if (lastNumber == 0) {
                call.request(1);
            }
            // Never the number of a closed slot, for which requests may still be in flight.
            Slot slot = new Slot(key, ++lastNumber);
            byNumber.put(slot.number, slot);
            ProduceRequest.Builder request = ProduceRequest.newBuilder().setSlot(slot.number);
            request.getOpenBuilder()
                    .setTopic(key.partition.topic())
                    .setPartition(key.partition.number())
                    .setAcks(key.acks)
                    .setTimeoutMs(timeoutMs);
            call.sendMessage(ProduceFrame.of(request.build()));
            return slot;
        }

        private void sendIfOpen(Slot slot) {
            while (slot.opened != null && !slot.unsent.isEmpty() && link == this) {
                call.sendMessage(
                        ProduceFrame.of(
                                ProduceRequest.newBuilder().setSlot(slot.number).build(),
                                slot.unsent.remove().within(slot.opened.getMaxBatchBytes())));
            }
        }

        @Override
        public void onMessage(ProduceResponse response) {
            call.request(1);
            Slot about = byNumber.get(response.getSlot());
            if (about != null && response.hasOpened()) {
                about.opened = response.getOpened();
                sendIfOpen(about);
            }
            for (ProduceAck ack : response.getAcksList()) {
                Slot slot = byNumber.get(ack.getSlot());
                unansweredCount--;
                slot.unanswered.remove().complete(new Stored(ack, slot.opened.getUsesAppendTime()));
            }
            if (about != null && response.hasClosed()) {
                end(about, Failures.of(response.getClosed()));
            }
        }

        /**
         * Fails the requests of a slot. A failure that is about one batch goes to the oldest
         * request, and the others can be sent again.
         */
        private void end(Slot slot, LogFailure failure) {
            byKey.remove(slot.key);
            byNumber.remove(slot.number);
            unansweredCount -= slot.unanswered.size();
            LogFailure next = failure;
            for (CompletableFuture<Stored> request : slot.unanswered) {
                request.completeExceptionally(new RefusedException(next));
                next =
                        LogFailure.of(
                                LogError.RECONNECT,
                                "an earlier batch of this partition has failed");
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (link == this) {
                link = null;
            }
            LogFailure failure = Failures.of(status.asRuntimeException(trailers));
            List.copyOf(byNumber.values()).forEach(slot -> end(slot, failure));
        }
    }
}
