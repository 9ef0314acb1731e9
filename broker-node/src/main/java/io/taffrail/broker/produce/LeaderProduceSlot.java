// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.produce;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Opened;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.replication.AppendTicket;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.broker.replication.PartitionLookup;
import io.taffrail.broker.stream.StreamFailure;
import io.taffrail.broker.trace.TraceContext;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.CodecUnavailableException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/**
 * Slot for a partition that this broker leads. Appends requests and answers them, both in the order
 * of arrival. A request waits, is appended, waits for its acks, and is answered.
 *
 * <p>The first failure ends the slot: nothing is appended after it (P23), requests before it are
 * answered, and then the slot closes. All methods belong to the stream's thread. Only the append of
 * a large request runs on a worker, one at a time.
 */
final class LeaderProduceSlot implements ProduceSlot {
    /** Result for a request after a failed one. It is never read. */
    private static final AppendTicket NOT_TRIED =
            new AppendTicket.Refused(
                    LogFailure.of(LogError.OVERLOADED, "an earlier request has failed"), 0);

    private final int number;
    private final SlotTerms terms;
    private final ProduceParts parts;
    private final Owner owner;
    private final Queue<WriteRequest> waiting = new ArrayDeque<>();
    private final Queue<Unanswered> unanswered = new ArrayDeque<>();
    private State state = new Opening();
    private boolean appending; // on a worker
    private boolean finishingWrites; // waiting requests are not appended here
    private volatile boolean failed; // read by the worker, which then appends nothing
    private Optional<Status> ending = Optional.empty();
    private long lastSentNanos;

    // Last announced to the client. Any thread compares them with the partition.
    private volatile int announcedPartitionCount;
    private volatile int announcedMaxBatchBytes;
    private volatile boolean announced;

    private sealed interface State {}

    /** The slot looks for the partition's leader. */
    private record Opening() implements State {}

    private record Open(PartitionLeader leader, Subscription subscription) implements State {}

    private record Closed() implements State {}

    /** Request that is in the log. */
    private record Unanswered(
            WriteRequest.Origin origin,
            List<AppendResult> results,
            CompletableFuture<Optional<LogFailure>> acknowledged) {}

    LeaderProduceSlot(int number, SlotTerms terms, ProduceParts parts, Owner owner) {
        this.number = number;
        this.terms = terms;
        this.parts = parts;
        this.owner = owner;
    }

    @Override
    public int number() {
        return number;
    }

    // Opening

    void open() {
        parts.whenDone(parts.services().partitions().find(terms.query()), this::onLookup);
    }

    private void onLookup(PartitionLookup found) {
        if (!(state instanceof Opening)) {
            return;
        }
        PartitionLookup lookup = found.withForwarding(terms.mayForward());
        if (lookup instanceof PartitionLookup.Failed failure) {
            fail(failure.failure());
        } else if (lookup instanceof PartitionLookup.Elsewhere leader) {
            owner.onLedElsewhere(this, terms, leader);
        } else {
            PartitionLeader leader = ((PartitionLookup.Here) lookup).leader();
            state = new Open(leader, leader.subscribe(() -> onChange(leader)));
            announce(leader);
            onLeaderChanged(); // it may have ended before the subscription
            advance();
        }
    }

    /** Passes all waiting requests to the slot that replaces this one. */
    void handOverTo(ProduceSlot other) {
        state = new Closed();
        waiting.forEach(other::take);
        waiting.clear();
        ending.ifPresent(other::refuse);
    }

    private void announce(PartitionLeader leader) {
        long producerId = terms.open().getProducerId();
        Opened opened = parts.openedTranslator().toProto(leader, producerId);
        announcedPartitionCount = opened.getPartitionCount();
        announcedMaxBatchBytes = opened.getMaxBatchBytes();
        announced = true;
        parts.answers().opened(number, opened);
        sent();
    }

    /** Called on any thread, and often: each time that the high watermark advances. */
    private void onChange(PartitionLeader leader) {
        if (leader.ended().isPresent() || mustAnnounce(leader)) {
            parts.stream().later(this::onLeaderChanged);
        }
    }

    private boolean mustAnnounce(PartitionLeader leader) {
        return !announced
                || leader.partitionCount() != announcedPartitionCount
                || leader.config().maxMessageBytes() != announcedMaxBatchBytes;
    }

    private void onLeaderChanged() {
        if (!(state instanceof Open open)) {
            return;
        }
        Optional<LogFailure> ended = open.leader().ended();
        if (ended.isPresent()) {
            settle(); // answer requests that were acknowledged before the end
            fail(ended.get());
        } else if (mustAnnounce(open.leader())) {
            announce(open.leader());
        }
    }

    // Requests

    @Override
    public void take(WriteRequest request) {
        if (isEnding()) {
            parts.flow().released(request.heapBytes());
        } else if (inFlight() >= parts.services().limits().maxInFlight()) {
            parts.flow().released(request.heapBytes());
            refuse(
                    StatusTranslator.toStatus(
                            ProduceSlot.tooManyInFlight(parts.services().limits())));
        } else {
            waiting.add(request);
            advance();
        }
    }

    private int inFlight() {
        return waiting.size() + (appending ? 1 : 0) + unanswered.size();
    }

    @Override
    public void refuse(Status why) {
        if (!isEnding()) {
            ending = Optional.of(why);
            settle();
        }
    }

    private boolean isEnding() {
        return ending.isPresent() || state instanceof Closed;
    }

    private void advance() {
        while (mayAppend() && state instanceof Open open) {
            WriteRequest request = waiting.remove();
            if (request.isLarge(parts.services().limits().largeRequestBytes())) {
                appending = true;
                appendOnWorker(open.leader(), request);
            } else {
                onAppended(request, append(open.leader(), request));
            }
        }
        settle();
    }

    private boolean mayAppend() {
        return !appending && !finishingWrites && !waiting.isEmpty();
    }

    private void appendOnWorker(PartitionLeader leader, WriteRequest request) {
        CompletableFuture<AppendTicket> ticket;
        try {
            ticket =
                    CompletableFuture.supplyAsync(
                            () -> failed ? NOT_TRIED : append(leader, request),
                            parts.services().worker());
        } catch (RejectedExecutionException e) {
            ticket =
                    CompletableFuture.completedFuture(
                            new AppendTicket.Refused(StreamFailure.noWorker(), 0));
        }
        parts.whenDone(
                ticket,
                appended -> {
                    appending = false;
                    onAppended(request, appended);
                    advance();
                });
    }

    private AppendTicket append(PartitionLeader leader, WriteRequest request) {
        AppendTicket ticket;
        try {
            ticket =
                    leader.append(
                            request.batches(
                                    terms,
                                    leader.config().maxMessageBytes(),
                                    parts.services().clock().wallMs()),
                            request.expectedBaseOffset(),
                            terms.acks(),
                            terms.timeout());
        } catch (RefusedException e) {
            return new AppendTicket.Refused(e.failure(), 0);
        } catch (CodecUnavailableException e) { // thrown before anything is written
            return new AppendTicket.Refused(StreamFailure.of(e), 0);
        }
        parts.services()
                .traces()
                .appended(
                        TraceContext.of(request.message()),
                        request.receivedNanos(),
                        leader.partition(),
                        ticket);
        return ticket instanceof AppendTicket.Refused refused
                ? new AppendTicket.Refused(
                        request.locate(refused.failure(), refused.batch()), refused.batch())
                : ticket;
    }

    private void onAppended(WriteRequest request, AppendTicket ticket) {
        parts.flow().released(request.heapBytes());
        if (failed) {
            return; // an earlier request failed meanwhile
        }
        if (ticket instanceof AppendTicket.Accepted accepted) {
            unanswered.add(
                    new Unanswered(request.origin(), accepted.results(), accepted.acknowledged()));
            if (!accepted.acknowledged().isDone()) {
                parts.whenDone(accepted.acknowledged(), acknowledged -> settle());
            }
        } else {
            discardWaiting();
            LogFailure failure = ((AppendTicket.Refused) ticket).failure();
            ending = Optional.of(StatusTranslator.toStatus(failure));
        }
    }

    // Answers

    /** Answers acknowledged requests, and closes an ending slot when all requests are answered. */
    private void settle() {
        while (!unanswered.isEmpty() && unanswered.element().acknowledged().isDone()) {
            Unanswered next = unanswered.remove();
            Optional<LogFailure> failure = next.acknowledged().join();
            if (failure.isPresent()) {
                fail(failure.get());
                return;
            }
            answer(next);
        }
        if (ending.isPresent() && isIdle()) {
            close(ending.get());
        }
    }

    private void answer(Unanswered request) {
        parts.answers().ack(AckTranslator.toProto(number, request.results()));
        sent();
        parts.services()
                .observer()
                .acknowledged(
                        request.origin().records(),
                        lastSentNanos - request.origin().receivedNanos());
    }

    /** Ends the slot. Requests without an answer get none. */
    private void fail(LogFailure failure) {
        if (state instanceof Closed) {
            return;
        }
        failed = true;
        unanswered.clear();
        discardWaiting();
        ending = Optional.of(StatusTranslator.toStatus(failure));
        if (!appending) { // otherwise, close when the worker has finished
            close(ending.get());
        }
    }

    private void discardWaiting() {
        waiting.forEach(request -> parts.flow().released(request.heapBytes()));
        waiting.clear();
    }

    private void close(Status why) {
        release();
        owner.onEnd(this, why);
    }

    // Called by the stream

    @Override
    public boolean isIdle() {
        return !(state instanceof Opening) && inFlight() == 0;
    }

    @Override
    public void stop() {
        if (state instanceof Opening) {
            release();
        } else {
            discardWaiting();
        }
    }

    @Override
    public void finishWrites() {
        finishingWrites = true;
    }

    @Override
    public boolean writesAreAnswered() {
        return !appending && unanswered.isEmpty();
    }

    @Override
    public void release() {
        if (state instanceof Open open) {
            open.subscription().close();
        }
        state = new Closed();
        failed = true;
        ending = Optional.empty();
        unanswered.clear();
        discardWaiting();
    }

    @Override
    public void breakSilence(long silenceNanos) {
        if (state instanceof Open
                && parts.services().clock().nanoTime() - lastSentNanos >= silenceNanos) {
            parts.answers().idle(number);
            sent();
        }
    }

    private void sent() {
        lastSentNanos = parts.services().clock().nanoTime();
    }
}
