// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.StreamThread;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tries to answer a Read call from this broker's follower replica, and gives up if that fails or is
 * too slow. It has its own sequence of tasks (turns) and its own memory, so that the call can
 * continue at the leader while the disk hangs (P29). {@link #begin} and {@link #close} are for any
 * thread.
 */
final class FollowerRead implements LocalRead.Call {
    /** Call that waits for the attempt. Its methods run outside of its turns. */
    interface Owner {
        /** Sends the response at once, which keeps that within the turn of the connection. */
        void send(ReadResponse response, long recordBytes);

        /** Called instead of {@link #send} if the follower has failed or is too slow. */
        void onFollowerFailure();

        /** Called if reading or sending has thrown an exception. */
        void onException(Throwable thrown);
    }

    private final FetchServices services;
    private final ReadBounds bounds;
    private final ReadableLog log;
    private final Owner owner;
    private final Executor disk;
    private final LocalRead read;
    private final ReportedPartitionState reported = new ReportedPartitionState();
    private final StreamThread turns = StreamThread.on(this::runWatched);
    private final AtomicBoolean decided = new AtomicBoolean();
    private Optional<ResponseMemoryBudget.Charge> charge = Optional.empty();

    FollowerRead(
            FetchServices services,
            ReadBounds bounds,
            ReadableLog log,
            Executor ofConnection,
            Owner owner) {
        this.services = services;
        this.bounds = bounds;
        this.log = log;
        this.owner = owner;
        this.disk = log.queues().reads(ofConnection);
        this.read = new LocalRead(services, bounds, log, this);
    }

    void begin(FetchResponse ofLeader, Duration maxWait) {
        later(() -> read.beginAtFollower(reported.fromOtherBroker(ofLeader), maxWait));
    }

    /** Ends the attempt. Its memory is released when the disk has answered. */
    void close() {
        decided.set(true);
        turns.execute(() -> {
            read.release();
            charge.ifPresent(ResponseMemoryBudget.Charge::release);
        });
    }

    /** Runs a turn. Its time includes the wait in the queue, behind other reads that may hang. */
    private void runWatched(Runnable turn) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        Future<?> alarm =
                services.environment()
                        .timer()
                        .schedule(
                                () -> onStalled(done),
                                NearbyReplicas.DISK_PATIENCE_NANOS,
                                TimeUnit.NANOSECONDS);
        disk.execute(() -> {
            try {
                turn.run();
            } finally {
                alarm.cancel(false);
                done.complete(null);
            }
        });
    }

    private void onStalled(CompletableFuture<Void> turn) {
        services.nearby().avoidUntil(log, turn);
        giveUp();
    }

    private void giveUp() {
        if (decided.compareAndSet(false, true)) {
            close();
            owner.onFollowerFailure();
        }
    }

    @Override
    public void later(Runnable task) {
        if (!decided.get()) { // else each append would add a task behind a read that hangs
            turns.execute(() -> runUnlessDecided(task));
        }
    }

    private void runUnlessDecided(Runnable task) {
        try {
            if (!decided.get()) {
                task.run();
            }
        } catch (Throwable e) {
            close();
            owner.onException(e);
        }
    }

    @Override
    public int reserve() {
        if (charge.isEmpty()) {
            charge = services.budget().share().reserve(bounds.maxBytes());
        }
        return charge.orElseThrow().bytes();
    }

    @Override
    public void onRecords(ReadResponse response, long recordBytes) {
        if (decided.compareAndSet(false, true)) {
            charge.ifPresent(held -> held.resize((int) recordBytes));
            owner.send(reported.fromOwnFollower(response), recordBytes);
        }
    }

    @Override
    public void onFailure(LogFailure failure) {
        giveUp();
    }
}
