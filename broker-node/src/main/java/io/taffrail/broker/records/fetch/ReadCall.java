// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Status;
import io.grpc.Context;
import io.grpc.Deadline;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.broker.records.fetch.NearbyReplicas.Neighbour;
import io.taffrail.broker.records.fetch.ReplicaChooser.Choice;
import io.taffrail.broker.records.fetch.ReplicaChooser.Leader;
import io.taffrail.broker.records.fetch.ReplicaChooser.OwnFollower;
import io.taffrail.broker.records.fetch.ReplicaChooser.RackFollower;
import io.taffrail.broker.records.fetch.ReplicaChooser.Refusal;
import io.taffrail.broker.records.forward.ForwardOutcome;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.records.trace.TraceContext;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.stream.AdaptiveReadSize;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamThread;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one Read call, which returns a single response with records of one partition, for a client
 * or for this broker itself. It reads the replica that {@link ReplicaChooser} names. Its tasks run
 * on the reader threads, one at a time.
 *
 * <p>It is not a Fetch slot with one response, because a slot with its stream takes up to twice the
 * CPU time for a few records, and queues would pay that for each refill.
 */
final class ReadCall implements LocalRead.Call, FollowerRead.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(ReadCall.class);

    /**
     * Time for a leader's answer after it has waited. The client's own deadline may end the call
     * earlier.
     */
    private static final Duration TIME_TO_ANSWER = Duration.ofSeconds(30);

    /** Time after which the leader gets the whole request, because it cannot name the start. */
    private static final Duration TIME_TO_FIND_START = Duration.ofSeconds(1);

    /**
     * Longest wait at another follower, and its time to answer after that. So a silent one delays a
     * reader by two seconds at most.
     */
    private static final Duration AT_NEIGHBOUR = Duration.ofSeconds(1);

    private static final StartPosition EARLIEST =
            StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST).build();

    /** Receiver of the one answer. */
    interface Receiver {
        boolean isCancelled();

        void onAnswer(ReadResponse response);

        void onError(Status why);
    }

    private final FetchServices services;
    private final ReadBounds bounds;
    private final MovableStart movableStart;
    private final Receiver receiver;
    private final TraceContext trace;
    private final long beganNanos;
    private final StreamThread turns;
    private final Executor ofConnection;

    private volatile Executor readers; // through the queue of the log, if this broker leads
    private TopicPartition partition; // null until it is found
    private Optional<Elsewhere> leader = Optional.empty(); // empty if this broker leads
    private ReplicaChooser replicas; // null unless another broker leads
    private StartPosition start; // exact once a broker has found it
    private Optional<LocalRead> here = Optional.empty();
    private Optional<FollowerRead> atFollower = Optional.empty();
    private CompletableFuture<?> elsewhere = new CompletableFuture<>();
    private Duration maxWait = Duration.ZERO;
    private boolean isForLeader;
    private boolean over;
    private Optional<ResponseMemoryBudget.Charge> charge = Optional.empty();

    ReadCall(FetchServices services, ReadBounds bounds, Receiver receiver, TraceContext trace) {
        this.services = services;
        this.bounds = bounds;
        this.movableStart = new MovableStart(bounds.start());
        this.receiver = receiver;
        this.trace = trace;
        this.start =
                bounds.asked().getStart().getAtCase() == StartPosition.AtCase.AT_NOT_SET
                        ? EARLIEST
                        : bounds.asked().getStart();
        this.beganNanos = services.environment().clock().nanoTime();
        ClientMemory.HeldMemory connection = ClientMemory.OF_CALL.get().get();
        Executor threads = services.environment().readers();
        this.ofConnection = connection.inTurns(threads, AdaptiveReadSize.UNLIMITED);
        // Forwarding must not wait for the connection's reads of a disk that hangs.
        this.readers = connection.inTailTurns(threads, AdaptiveReadSize.UNLIMITED);
        this.turns = StreamThread.on(task -> readers.execute(task));
    }

    /** Starts the call, on the thread that gRPC uses for it. */
    void begin() {
        maxWait = withinDeadline(bounds.maxWait());

        var _ = services.environment().partitions().find(bounds.query()).thenAccept(this::onLookup);
    }

    /** Does the same as {@link #begin}, but lets no follower answer. */
    void beginAtLeader() {
        isForLeader = true;
        begin();
    }

    private void onLookup(PartitionLookup lookup) {
        lookup.handle(
                this::onLedHere,
                there -> later(() -> route(there)),
                failure -> later(() -> fail(failure)));
    }

    private void onLedHere(PartitionLookup.Here led) {
        ReadableLog log = ReadableLog.of(led, bounds.asked().getIsolation());
        readers = log.queues().reads(ofConnection);
        later(() -> readOf(log).begin(maxWait));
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

    /**
     * Frees what the call holds, after its answer was sent or it was cancelled. From any thread.
     */
    void close() {
        turns.execute(this::closed);
    }

    private void closed() {
        release();
        atFollower.ifPresent(FollowerRead::close);
        charge.ifPresent(ResponseMemoryBudget.Charge::release);
        charge = Optional.empty();
    }

    private void release() {
        over = true;
        elsewhere.cancel(false);
        here.ifPresent(LocalRead::release);
    }

    @Override
    public void later(Runnable task) {
        turns.execute(() -> {
            if (over || receiver.isCancelled()) {
                return;
            }
            try {
                task.run();
            } catch (Throwable e) {
                fail(e);
            }
        });
    }

    // Choice of the replica

    private void route(Elsewhere there) {
        leader = Optional.of(there);
        ReadRequest asked = bounds.asked();
        replicas =
                new ReplicaChooser(
                        services.nearby(),
                        there,
                        asked.getIsolation(),
                        asked.getRouting(),
                        asked.getAllowFollower());
        read(isForLeader ? replicas.leaderOnly() : replicas.nearest(there.leaderEpoch()));
    }

    private void read(Choice choice) {
        Elsewhere there = leader.orElseThrow();
        switch (choice) {
            case OwnFollower _ -> findStart(there);
            case RackFollower follower -> readAt(follower.broker(), there);
            case Leader _ -> readAtLeader(there);
            case Refusal refusal -> fail(refusal.failure());
        }
    }

    private void returnToLeader() {
        read(replicas.leaderOnly());
    }

    private void findStart(Elsewhere there) {
        CompletableFuture<ForwardOutcome<FetchResponse>> asked =
                services.environment()
                        .forwarding()
                        .findStart(start, bounds.asked().getIsolation(), TIME_TO_FIND_START, there);
        elsewhere = asked;
        var _ = asked.thenAccept(outcome -> later(() -> onStart(outcome, there)));
    }

    private void onStart(ForwardOutcome<FetchResponse> outcome, Elsewhere there) {
        if (!(outcome instanceof ForwardOutcome.Answered<FetchResponse> answered)) {
            returnToLeader();
            return;
        }
        FetchResponse state = answered.answer();
        start = StartPosition.newBuilder().setPosition(state.getNext()).build();
        partition = there.partition();
        if (replicas.nearest(state.getOpened().getLeaderEpoch()) instanceof OwnFollower own) {
            FollowerRead read = new FollowerRead(services, bounds, own.log(), ofConnection, this);
            atFollower = Optional.of(read);
            read.begin(state, waitLeft());
        } else {
            returnToLeader();
        }
    }

    /** Lets the leader answer instead of the follower (P28). */
    @Override
    public void onFollowerFailure() {
        later(this::returnToLeader);
    }

    @Override
    public void onException(Throwable thrown) {
        later(() -> fail(thrown));
    }

    /** Returns the rest of the time to wait, in whole milliseconds. */
    private Duration waitLeft() {
        long usedMs =
                TimeUnit.NANOSECONDS.toMillis(
                        services.environment().clock().nanoTime() - beganNanos);
        return Duration.ofMillis(Math.max(0, maxWait.toMillis() - usedMs));
    }

    // At another broker

    private void readAtLeader(Elsewhere there) {
        forward(
                request(waitLeft()).setAllowFollower(false),
                TIME_TO_ANSWER,
                there.leaderAddress(),
                this::passOn,
                why -> onLeaderError(why, there));
    }

    /** Asks again if the log start has passed an offset that a broker has found for the client. */
    private void onLeaderError(Status why, Elsewhere there) {
        if (start.hasPosition() && movableStart.movesFrom(start.getPosition().getOffset(), why)) {
            start = EARLIEST;
            readAtLeader(there);
        } else {
            fail(why);
        }
    }

    private void readAt(Neighbour broker, Elsewhere there) {
        Duration left = waitLeft();
        boolean isLast = left.compareTo(AT_NEIGHBOUR) <= 0;
        forward(
                request(isLast ? left : AT_NEIGHBOUR).setAllowFollower(true),
                AT_NEIGHBOUR,
                broker.address(),
                answer -> {
                    if (isLast || answer.getRecordsCount() > 0) {
                        passOn(answer);
                    } else {
                        start = StartPosition.newBuilder().setPosition(answer.getNext()).build();
                        readAt(broker, there);
                    }
                },
                why -> {
                    if (StatusTranslator.fromStatus(why)
                            .filter(failure -> failure.error() == LogError.LEADER_UNKNOWN)
                            .isPresent()) {
                        services.nearby().avoid(broker);
                    }
                    returnToLeader();
                });
    }

    private ReadRequest.Builder request(Duration wait) {
        return bounds.asked().toBuilder().setStart(start).setMaxWaitMs((int) wait.toMillis());
    }

    private void forward(
            ReadRequest.Builder request,
            Duration timeToAnswer,
            HostPort address,
            Consumer<ReadResponse> onAnswer,
            Consumer<Status> onError) {
        reserve();
        RequestForwarder forwarding = services.environment().forwarding();
        Duration atMost = timeToAnswer.plusMillis(request.getMaxWaitMs());
        CompletableFuture<ForwardOutcome<ReadResponse>> asked =
                isForLeader
                        ? forwarding.readInTurn(request.build(), atMost, leader.orElseThrow())
                        : forwarding.read(
                                request.build(), atMost, trace, leader.orElseThrow(), address);
        elsewhere = asked;
        var _ =
                asked.thenAccept(outcome ->
                        outcome.handle(
                                answer -> later(() -> onAnswer.accept(answer)),
                                why -> later(() -> onError.accept(why))));
    }

    private void passOn(ReadResponse answer) {
        releaseAllBut(answer.getSerializedSize());
        answer(answer);
    }

    // Here

    private LocalRead readOf(ReadableLog log) {
        partition = log.partition();
        here = Optional.of(new LocalRead(services, bounds, log, this));
        return here.get();
    }

    @Override
    public int reserve() {
        if (charge.isEmpty()) { // a call that holds nothing always gets some bytes
            charge = services.budget().share().reserve(bounds.maxBytes());
        }
        return charge.orElseThrow().bytes();
    }

    @Override
    public void onRecords(ReadResponse response, long recordBytes) {
        releaseAllBut((int) recordBytes);
        send(response, recordBytes);
    }

    @Override
    public void send(ReadResponse response, long recordBytes) {
        if (response.getRecordsCount() > 0) {
            services.environment()
                    .traces()
                    .fetched(
                            trace,
                            beganNanos,
                            partition,
                            response.getRecords(0).getOffset(),
                            response.getRecordsCount(),
                            recordBytes);
        }
        answer(response);
    }

    @Override
    public void onFailure(LogFailure failure) {
        fail(failure);
    }

    // The end

    private void releaseAllBut(int responseBytes) {
        charge.ifPresent(held -> held.resize(responseBytes));
        release();
    }

    private void answer(ReadResponse response) {
        receiver.onAnswer(response);
    }

    private void fail(Throwable thrown) {
        fail(StreamFailure.of(thrown, "a Read call", LOG));
    }

    private void fail(LogFailure failure) {
        fail(StatusTranslator.toStatus(failure));
    }

    private void fail(Status why) {
        release();
        receiver.onError(why);
    }
}
