// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import com.google.rpc.Status;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.connection.ClientMemory;
import io.taffrail.broker.forward.ForwardOutcome;
import io.taffrail.broker.replication.PartitionLookup;
import io.taffrail.broker.replication.PartitionLookup.Elsewhere;
import io.taffrail.broker.stream.ByteBudget;
import io.taffrail.broker.stream.StreamFailure;
import io.taffrail.broker.stream.StreamThread;
import io.taffrail.broker.trace.TraceContext;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Read call of a client. If there is no record yet, waits for the first one as long as the client
 * allows, and then answers once. Its tasks run on the readers, one at a time.
 */
final class ReadCall {
    private static final Logger LOG = LoggerFactory.getLogger(ReadCall.class);

    /**
     * Time for a leader's answer after it has waited. The client's own deadline may end the call
     * earlier.
     */
    private static final Duration TIME_TO_ANSWER = Duration.ofSeconds(30);

    /**
     * Executor for the disk. The call's tasks already run in the queue of the log. So it reads and
     * answers in one turn of its connection, which limits the number of responses in memory.
     */
    private static final Executor IN_THIS_TURN = Runnable::run;

    private final FetchServices services;
    private final ReadBounds bounds;
    private final ServerCallStreamObserver<ReadResponse> observer;
    private final TraceContext trace;
    private final long beganNanos;
    private final StreamThread turns;
    private final ReadResponse.Builder response = ReadResponse.newBuilder();

    private volatile Executor readers; // through the queue of the log, once it is found
    private ReadableLog log; // null until the leader is found
    private Subscription subscription = () -> {};
    private Future<?> waiting; // null if the call does not wait
    private CompletableFuture<ForwardOutcome<ReadResponse>> elsewhere = new CompletableFuture<>();
    private Duration maxWait = Duration.ZERO;
    private boolean mayWait;
    private boolean looking; // for the start offset or for records
    private boolean lastLook; // it began after the time to wait was over
    private boolean changedMeanwhile; // since it began
    private boolean started;
    private long nextOffset;
    private long responseBytes;
    private long headers;
    private boolean over;
    private Optional<ByteBudget.Charge> charge = Optional.empty();

    ReadCall(
            FetchServices services,
            ReadBounds bounds,
            ServerCallStreamObserver<ReadResponse> observer,
            TraceContext trace) {
        this.services = services;
        this.bounds = bounds;
        this.observer = observer;
        this.trace = trace;
        this.beganNanos = services.environment().clock().nanoTime();
        this.readers = ClientMemory.OF_CALL.get().get().inTurns(services.environment().readers());
        this.turns = StreamThread.on(task -> readers.execute(task));
    }

    /** Starts the call, on the thread that gRPC uses for it. */
    void begin() {
        maxWait = withinDeadline(bounds.maxWait());
        mayWait = !maxWait.isZero();
        observer.setOnCancelHandler(() -> turns.execute(this::closed));
        observer.setOnCloseHandler(() -> turns.execute(this::closed));
        var unused =
                services.environment().partitions().find(bounds.query()).thenAccept(this::onLookup);
    }

    private void onLookup(PartitionLookup lookup) {
        if (lookup instanceof PartitionLookup.Here here) {
            log = ReadableLog.of(here, bounds.asked().getIsolation());
            readers = log.queues().reads(readers);
        }
        later(() -> found(lookup));
    }

    /**
     * Limits the wait to nine tenths of the client's remaining time. The rest is for the transfer
     * of the answer.
     */
    private static Duration withinDeadline(Duration wait) {
        Deadline deadline = Context.current().getDeadline();
        if (deadline == null) {
            return wait;
        }
        long leftMs = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS) * 9 / 10);
        return wait.toMillis() > leftMs ? Duration.ofMillis(leftMs) : wait;
    }

    private void closed() {
        release();
        charge.ifPresent(ByteBudget.Charge::release);
        charge = Optional.empty();
    }

    private void release() {
        over = true;
        elsewhere.cancel(false);
        subscription.close();
        if (waiting != null) {
            waiting.cancel(false);
        }
    }

    private void later(Runnable task) {
        turns.execute(
                () -> {
                    if (over || observer.isCancelled()) {
                        return;
                    }
                    try {
                        task.run();
                    } catch (Throwable e) {
                        fail(StreamFailure.of(e, "a Read call", LOG));
                    }
                });
    }

    private <T> void whenDone(CompletableFuture<T> work, Consumer<T> then) {
        var unused = work.whenComplete((result, thrown) -> later(() -> then.accept(work.join())));
    }

    private void found(PartitionLookup found) {
        PartitionLookup lookup = found.withForwarding(bounds.mayForward());
        if (lookup instanceof PartitionLookup.Failed failed) {
            fail(failed.failure());
            return;
        }
        if (lookup instanceof PartitionLookup.Elsewhere elsewhereLed) {
            forward(elsewhereLed);
            return;
        }
        if (mayWait) {
            subscription = log.subscribe(() -> later(this::look));
            waiting =
                    services.environment()
                            .timer()
                            .schedule(
                                    () -> later(this::stopWaiting),
                                    maxWait.toMillis(),
                                    TimeUnit.MILLISECONDS);
        }
        look();
    }

    // At another broker

    private void forward(Elsewhere there) {
        charge = services.budget().share().reserve(bounds.maxBytes());
        elsewhere =
                services.environment()
                        .forwarding()
                        .read(
                                bounds.asked().toBuilder()
                                        .setMaxWaitMs((int) maxWait.toMillis())
                                        .build(),
                                maxWait.plus(TIME_TO_ANSWER),
                                trace,
                                there);
        var unused = elsewhere.thenAccept(outcome -> later(() -> passOn(outcome)));
    }

    private void passOn(ForwardOutcome<ReadResponse> outcome) {
        if (outcome instanceof ForwardOutcome.Failed<ReadResponse> failed) {
            fail(failed.why());
            return;
        }
        ReadResponse answer = ((ForwardOutcome.Answered<ReadResponse>) outcome).answer();
        charge.ifPresent(held -> held.resize(answer.getSerializedSize()));
        release();
        observer.onNext(answer);
        observer.onCompleted();
    }

    // Here

    private void stopWaiting() {
        mayWait = false;
        look();
    }

    /** Answers if there are records or the time to wait is over. */
    private void look() {
        if (looking) {
            changedMeanwhile = true;
            return;
        }
        Optional<LogFailure> ended = log.ended();
        if (ended.isPresent()) {
            fail(ended.get());
            return;
        }
        looking = true;
        lastLook = !mayWait;
        changedMeanwhile = false;
        if (started) {
            gather();
        } else {
            whenDone(Start.find(log, bounds.start(), IN_THIS_TURN), this::startAt);
        }
    }

    private void startAt(Start found) {
        if (found instanceof Start.At at) {
            nextOffset = at.offset();
            started = true;
            gather();
        } else if (found instanceof Start.Refused refused) {
            fail(refused.failure());
        } else if (lastLook) {
            fail(Failures.highWatermarkUnknown(log));
        } else {
            awaitChange();
        }
    }

    /** Reads until the response is full or the log has no more records. */
    private void gather() {
        if (charge.isEmpty()) { // a call that holds nothing always gets some bytes
            charge = services.budget().share().reserve(bounds.maxBytes());
        }
        long bytesLeft = charge.orElseThrow().bytes() - responseBytes;
        int recordsLeft = bounds.maxRecords() - response.getRecordsCount();
        if (bytesLeft <= 0
                || recordsLeft <= 0
                || headers >= services.environment().memory().maxResponseObjects()) {
            gathered();
            return;
        }
        ReadPlan plan = plan((int) bytesLeft, recordsLeft);
        whenDone(log.read(plan, services.reads().records(), IN_THIS_TURN), this::take);
    }

    private void take(ReadOutcome outcome) {
        if (outcome instanceof ReadOutcome.Failed failed && response.getRecordsCount() == 0) {
            fail(failed.failure());
        } else if (outcome instanceof ReadOutcome.Gap gap) {
            nextOffset = gap.nextOffset();
            gather();
        } else if (outcome instanceof ReadOutcome.Content content && add(content)) {
            gather();
        } else {
            gathered();
        }
    }

    private void gathered() {
        if (response.getRecordsCount() > 0 || lastLook) {
            answer();
        } else {
            awaitChange();
        }
    }

    private void awaitChange() {
        looking = false;
        if (changedMeanwhile) {
            look();
        }
    }

    private ReadPlan plan(int bytesLeft, int recordsLeft) {
        return new ReadPlan(
                log.partition(),
                nextOffset,
                Long.MAX_VALUE,
                0,
                bytesLeft,
                Integer.MAX_VALUE,
                Long.MAX_VALUE,
                recordsLeft);
    }

    /**
     * Returns whether the response had room for all records. It always has room for the first one.
     */
    private boolean add(ReadOutcome.Content content) {
        for (ConsumedRecord added : content.message().getRecordsList()) {
            if (response.getRecordsCount() > 0
                    && responseBytes + added.getSerializedSize() > charge.orElseThrow().bytes()) {
                return false;
            }
            response.addRecords(added);
            headers += added.getHeadersCount();
            responseBytes += added.getSerializedSize();
            nextOffset = added.getOffset() + 1;
        }
        nextOffset = content.nextOffset();
        return true;
    }

    private void answer() {
        response.setNext(Places.before(log, nextOffset))
                .setHighWatermark(log.endOffset())
                .setLogStartOffset(log.logStartOffset())
                .setTopicId(log.partition().topicId().toString());
        charge.ifPresent(held -> held.resize((int) responseBytes));
        release();
        log.onServed(responseBytes);
        services.observer().served(responseBytes, response.getRecordsCount());
        if (response.getRecordsCount() > 0) {
            services.environment()
                    .traces()
                    .fetched(
                            trace,
                            beganNanos,
                            log.partition(),
                            response.getRecords(0).getOffset(),
                            response.getRecordsCount(),
                            responseBytes);
        }
        observer.onNext(response.build());
        observer.onCompleted();
    }

    private void fail(LogFailure failure) {
        fail(StatusTranslator.toStatus(failure));
    }

    private void fail(Status why) {
        release();
        observer.onError(StatusTranslator.toException(why));
    }
}
