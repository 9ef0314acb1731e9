// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Finds out whether the controllers have allocated a producer id to any broker. It remembers the
 * allocated range. For an id above that range it asks the active controller, and callers share that
 * request. Thread-safe.
 */
final class AllocatedProducerIds {
    /** Delay of a question. It limits their rate, because each is an entry in the Raft log. */
    private static final long DELAY_MS = 100;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Time for which all ids pass after a question has failed, because running producers must not
     * depend on the controllers.
     */
    private static final Duration TRUST = Duration.ofMinutes(1);

    enum Answer {
        ALLOCATED,
        NOT_ALLOCATED,
        TOO_MANY_WAITERS
    }

    private record Waiter(long id, CompletableFuture<Answer> answer) {}

    private final ControllerRequests controller;
    private final ScheduledExecutorService timer;
    private final Clock clock;
    private final List<Waiter> waiters = new ArrayList<>(); // for the next question
    private boolean asking;
    private long endId; // exclusive
    private long trustEndNanos;

    AllocatedProducerIds(
            ControllerRequests controller, ScheduledExecutorService timer, Clock clock) {
        this.controller = controller;
        this.timer = timer;
        this.clock = clock;
        this.trustEndNanos = clock.nanoTime();
    }

    /** Finds out whether an id was allocated before this call. Never fails. */
    synchronized CompletableFuture<Answer> find(long id) {
        if (passes(id)) {
            return CompletableFuture.completedFuture(Answer.ALLOCATED);
        }
        if (waiters.size() >= ProducerIdAllocator.MAX_WAITERS) {
            return CompletableFuture.completedFuture(Answer.TOO_MANY_WAITERS);
        }
        Waiter waiter = new Waiter(id, new CompletableFuture<>());
        waiters.add(waiter);
        askSoon();
        return waiter.answer;
    }

    private synchronized boolean passes(long id) {
        return id < endId || clock.nanoTime() - trustEndNanos < 0;
    }

    private synchronized void askSoon() {
        if (!asking && !waiters.isEmpty()) {
            var _ = timer.schedule(this::ask, DELAY_MS, TimeUnit.MILLISECONDS);
            asking = true;
        }
    }

    private void ask() {
        List<Waiter> served;
        synchronized (this) {
            served = List.copyOf(waiters);
            waiters.clear();
        }
        var _ =
                CompletableFuture.completedFuture(TIMEOUT)
                        .thenCompose(controller::nextProducerId) // also catches what it throws
                        .whenComplete(
                                (next, thrown) -> onAnswer(Optional.ofNullable(next), served));
    }

    private void onAnswer(Optional<Long> nextId, List<Waiter> served) {
        synchronized (this) {
            endId = nextId.orElse(endId);
            trustEndNanos = clock.nanoTime() + (nextId.isEmpty() ? TRUST.toNanos() : 0);
            asking = false;
        }
        for (Waiter waiter : served) {
            waiter.answer.complete(passes(waiter.id) ? Answer.ALLOCATED : Answer.NOT_ALLOCATED);
        }
        askSoon();
    }
}
