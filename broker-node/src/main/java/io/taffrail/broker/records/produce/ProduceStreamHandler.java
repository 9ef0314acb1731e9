// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.SlotTable;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamHandler;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one Produce call of a client, and passes each request to its slot, which writes to one
 * partition. The stream ends with the error of slot 0, when the client breaks a rule of the stream,
 * at the end of its lifetime, or after the client's half-close. In the last two cases it answers
 * all accepted requests first.
 */
final class ProduceStreamHandler
        implements StreamHandler<InboundMessage<ProduceRequest>>,
                ProduceSlot.Owner,
                OpenWriteCalls.Writer {
    private static final Logger LOG = LoggerFactory.getLogger(ProduceStreamHandler.class);
    private static final Status OK = Status.getDefaultInstance();
    private static final int TICKS_PER_INTERVAL = 4;
    private static final Duration GATHER_AT_MOST = Duration.ofMillis(50);

    private final ProduceServices services;
    private final OpenWriteCalls writes;
    private final CallerProducerIds ids;
    private final ServerStream<InboundMessage<ProduceRequest>, ProduceResponse> stream;
    private final ProduceAnswers answers;
    private final ProduceFlowControl flow;
    private final ProduceStreamContext parts;
    private final SlotTable<ProduceSlot> slots;
    private final CompletableFuture<Void> writesFinished = new CompletableFuture<>();
    private Optional<LogFailure> lifetimeEnd = Optional.empty();
    private boolean finishingWrites;
    private boolean halfClosed;

    /**
     * Slot whose requests wait, because the client has announced another. Null if there is none.
     */
    private ProduceSlot gathering;

    private boolean isAlarmSet;

    /** Request whose producer ids are being checked. The stream reads no other meanwhile. */
    private Optional<WriteRequest> unchecked = Optional.empty();

    private ProduceStreamHandler(
            ProduceServices services,
            OpenWriteCalls writes,
            CallerProducerIds ids,
            ServerStream<InboundMessage<ProduceRequest>, ProduceResponse> stream) {
        this.services = services;
        this.writes = writes;
        this.ids = ids;
        this.stream = stream;
        this.answers = new ProduceAnswers(stream);
        this.flow = new ProduceFlowControl(services.limits().maxWaitingBytes());
        this.slots = new SlotTable<>(services.limits().maxSlots());
        this.parts =
                new ProduceStreamContext(
                        services,
                        new ProduceOpenedTranslator(
                                services.brokerId(), services.cluster(), services.limits()),
                        stream,
                        answers,
                        flow,
                        services.forwarding().produceLinks(stream.callbacks()));
    }

    /** Starts to serve a call. */
    static ServerCall.Listener<InboundMessage<ProduceRequest>> start(
            ServerCall<InboundMessage<ProduceRequest>, ProduceResponse> call,
            ProduceServices services,
            OpenWriteCalls writes,
            CallerProducerIds ids) {
        ServerStream<InboundMessage<ProduceRequest>, ProduceResponse> stream =
                new ServerStream<>(call, services.worker(), services.timer());
        return stream.serve(new ProduceStreamHandler(services, writes, ids, stream));
    }

    // Events of the stream

    @Override
    public void onStart() {
        finishingWrites = !writes.add(this);
        stream.startTicking(services.limits().idleInterval().dividedBy(TICKS_PER_INTERVAL));
    }

    @Override
    public void onRequest(InboundMessage<ProduceRequest> inbound) {
        if (inbound instanceof InboundMessage.Malformed<ProduceRequest> malformed) {
            end(StatusTranslator.toStatus(malformed.failure()));
            return;
        }
        InboundMessage.Message<ProduceRequest> message =
                (InboundMessage.Message<ProduceRequest>) inbound;
        if (lifetimeEnd.isPresent()) {
            message.discard();
            return;
        }
        if (slots.mayUse(message.value().getSlot())) {
            WriteRequest request = new WriteRequest(message, services.clock().nanoTime());
            flow.received(request.heapBytes());
            checkIds(request);
        } else {
            message.discard();
            end(
                    StatusTranslator.toStatus(
                            LogFailure.invalidArgument(
                                    "slot", "slot 0 cannot share a stream with others")));
        }
    }

    @Override
    public void onRefusedSlot(int number, LogFailure why) {
        Status status = StatusTranslator.toStatus(why);
        if (slots.mayUse(number)) {
            slots.get(number)
                    .ifPresentOrElse(slot -> slot.refuse(status), () -> closed(number, status));
        } else {
            end(status);
        }
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
    }

    @Override
    public boolean proceed() {
        if (halfClosed || !acceptsMore()) {
            endGathering();
        }
        if ((halfClosed && unchecked.isEmpty()) || lifetimeEnd.isPresent()) {
            endIfDone();
        }
        answers.flush();
        if (finishingWrites && writesAreAnswered()) {
            writesFinished.complete(null);
        }
        return acceptsMore();
    }

    private boolean acceptsMore() {
        // Stop reading from a client that does not read its answers. They would pile up here.
        return unchecked.isEmpty()
                && flow.acceptsMore(stream.memory().isScarce())
                && stream.isReady();
    }

    /** One alarm serves many gatherings, because each would wake two threads. */
    private void beginGathering(ProduceSlot slot) {
        gathering = slot;
        slot.gather(true);
        if (!isAlarmSet) {
            isAlarmSet = true;
            stream.after(
                    GATHER_AT_MOST,
                    () -> {
                        isAlarmSet = false;
                        endGathering();
                    });
        }
    }

    private void endGathering() {
        ProduceSlot slot = gathering;
        gathering = null;
        if (slot != null) {
            slot.gather(false);
        }
    }

    @Override
    public long heldBytes() {
        return slots.heapBytes() + flow.waitingBytes();
    }

    @Override
    public void onTick() {
        long silenceNanos = services.limits().idleInterval().toNanos() / 2;
        slots.all().forEach(slot -> slot.breakSilence(silenceNanos));
    }

    /** Answers the requests that are in the log, and then ends the stream. */
    @Override
    public void onLifetimeEnd(LogFailure why) {
        lifetimeEnd = Optional.of(why);
        dropUnchecked();
        flow.stop();
        slots.all().forEach(ProduceSlot::stop);
    }

    @Override
    public Status onException(Throwable thrown) {
        Status why = StreamFailure.ofWrite(thrown, "a Produce stream", LOG);
        services.observer().failed(StatusTranslator.reason(why));
        return why;
    }

    @Override
    public void release() {
        writesFinished.complete(null);
        dropUnchecked();
        writes.remove(this);
        List<ProduceSlot> left = slots.removeAll();
        for (ProduceSlot slot : left) {
            slot.release();
            services.observer().slotClosed();
        }
        parts.links().cancel();
    }

    // Called by OpenWriteCalls

    @Override
    public CompletableFuture<Void> finishWrites() {
        stream.later(() -> {
            finishingWrites = true;
            slots.all().forEach(ProduceSlot::finishWrites);
        });
        return writesFinished;
    }

    private boolean writesAreAnswered() {
        return slots.all().stream().allMatch(ProduceSlot::writesAreAnswered);
    }

    // Requests

    private void checkIds(WriteRequest request) {
        CompletableFuture<Optional<LogFailure>> refusal = ids.refusal(request.message());
        if (refusal.isDone()) {
            take(request, refusal.join());
        } else {
            unchecked = Optional.of(request);
            parts.whenDone(refusal, this::onIdsChecked);
        }
    }

    private void onIdsChecked(Optional<LogFailure> refusal) {
        Optional<WriteRequest> checked = unchecked;
        unchecked = Optional.empty(); // first, because the end of the stream would drop it
        checked.ifPresent(request -> take(request, refusal));
    }

    private void dropUnchecked() {
        unchecked.ifPresent(flow::dropped);
        unchecked = Optional.empty();
    }

    private void take(WriteRequest request, Optional<LogFailure> refusal) {
        if (gathering != null && gathering.number() != request.slot()) {
            endGathering();
        }
        Optional<ProduceSlot> slot = slots.get(request.slot());
        Optional<LogFailure> broken =
                refusal.isPresent() ? refusal : request.brokenRule(slot.isPresent());
        if (slot.isPresent()) {
            take(request, slot.get(), broken);
        } else if (!request.opens() && slots.wasClosed(request.slot())) {
            flow.dropped(request); // sent before the client learned that it was closed
        } else {
            takeFirst(request, broken);
        }
    }

    private void take(WriteRequest request, ProduceSlot slot, Optional<LogFailure> broken) {
        if (broken.isPresent()) {
            flow.dropped(request);
            slot.refuse(StatusTranslator.toStatus(broken.get()));
        } else if (request.hasRecords()) {
            services.observer().received(request.bytes());
            if (request.message().getMoreFollows()) {
                beginGathering(slot);
            }
            slot.take(request);
        } else {
            flow.dropped(request);
        }
        if (!request.message().getMoreFollows()) {
            endGathering();
        }
    }

    private void takeFirst(WriteRequest request, Optional<LogFailure> broken) {
        ProduceSlotOptions terms;
        try {
            terms = terms(request, broken);
        } catch (RefusedException e) {
            flow.dropped(request);
            closed(request.slot(), StatusTranslator.toStatus(e.failure()));
            return;
        }
        LeaderProduceSlot slot = new LeaderProduceSlot(request.slot(), terms, parts, this);
        slots.add(request.slot(), slot);
        slots.keeps(request.slot(), request.keptBytes());
        services.observer().slotOpened();
        if (finishingWrites) {
            slot.finishWrites();
        }
        slot.open();
        take(request, slot, Optional.empty());
    }

    private ProduceSlotOptions terms(WriteRequest request, Optional<LogFailure> broken)
            throws RefusedException {
        if (broken.isPresent()) {
            throw new RefusedException(broken.get());
        }
        if (slots.isFull()) {
            throw new RefusedException(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            "a stream has at most " + services.limits().maxSlots() + " slots"));
        }
        return ProduceSlotOptions.of(request.message().getOpen());
    }

    // Ends

    @Override
    public void onEnd(ProduceSlot slot, Status why) {
        services.observer().slotClosed();
        closed(slot.number(), why);
    }

    private void closed(int number, Status why) {
        slots.close(number);
        if (number == 0) {
            end(why);
        } else {
            services.observer().failed(StatusTranslator.reason(why));
            answers.closed(number, why);
        }
    }

    @Override
    public void onLedElsewhere(LeaderProduceSlot slot, ProduceSlotOptions terms, Elsewhere leader) {
        ForwardedProduceSlot there =
                new ForwardedProduceSlot(
                        slot.number(), leader, parts.links().to(leader), parts, this);
        slots.replace(slot.number(), there);
        there.open(terms);
        slot.handOverTo(there);
    }

    private void endIfDone() {
        for (Optional<ProduceSlot> first = slots.first();
                first.isPresent();
                first = slots.first()) {
            if (!first.get().isIdle()) {
                return;
            }
            slots.close(first.get().number());
            first.get().release();
            services.observer().slotClosed();
        }
        end(lifetimeEnd.map(StatusTranslator::toStatus).orElse(OK));
    }

    private void end(Status why) {
        if (!why.equals(OK)) {
            services.observer().failed(StatusTranslator.reason(why));
        }
        try {
            answers.flush();
        } finally { // there may be enough memory for the end even if there is none for the answers
            stream.end(why);
        }
    }
}
