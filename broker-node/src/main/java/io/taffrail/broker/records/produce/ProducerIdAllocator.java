// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static io.taffrail.model.Invariants.check;

import io.grpc.Context;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Hands out producer ids, and never the same one twice (P23). The active controller gives blocks of
 * ids to this broker alone. Only one request for a block runs at a time, and all callers wait for
 * it. Ids that are unused when the process ends are lost, but there are enough. Thread-safe.
 */
final class ProducerIdAllocator {
    /** Maximum number of calls that wait for the controller, including cancelled ones. */
    static final int MAX_WAITERS = 1000;

    private final ControllerRequests controller;
    private final Duration timeout;
    private final LongSupplier lowestId;
    private final Queue<CompletableFuture<Long>> waiters = new ArrayDeque<>();
    private long nextId;
    private long endId; // exclusive
    private boolean asking;

    /**
     * @param lowestId returns the id below which a restored cluster has used all (B12)
     */
    ProducerIdAllocator(ControllerRequests controller, Duration timeout, LongSupplier lowestId) {
        this.lowestId = lowestId;
        this.controller = controller;
        this.timeout = timeout;
    }

    static LogFailure tooManyWaiters() {
        return LogFailure.of(
                LogError.OVERLOADED,
                MAX_WAITERS + " producers already wait for the active controller; retry later");
    }

    /**
     * Returns a new id. Fails as {@link ControllerRequests} does, or with {@link #tooManyWaiters}.
     */
    CompletableFuture<Long> next() {
        CompletableFuture<Long> waiter = new CompletableFuture<>();
        boolean ask;
        synchronized (this) {
            if (nextId < lowestId.getAsLong()) {
                nextId = endId;
            }
            if (nextId < endId) {
                waiter.complete(nextId++);
                return waiter;
            }
            if (waiters.size() >= MAX_WAITERS) {
                return CompletableFuture.failedFuture(new RefusedException(tooManyWaiters()));
            }
            waiters.add(waiter);
            ask = !asking;
            asking = true;
        }
        if (ask) {
            askForBlock();
        }
        return waiter;
    }

    /**
     * Requests a block for all waiting callers. The request runs outside the first caller's
     * context, because that client's deadline or cancellation would otherwise end it for all.
     */
    private void askForBlock() {
        Context.ROOT.run(() -> {
            var _ =
                    allocate()
                            .thenAccept(this::onBlock)
                            .exceptionally(thrown -> {
                                onFailure(thrown);
                                return null;
                            });
        });
    }

    private CompletableFuture<AllocateProducerIdsResponse> allocate() {
        try {
            return controller.allocateProducerIds(timeout);
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void onBlock(AllocateProducerIdsResponse block) {
        if (block.getFirstProducerId() <= 0 || block.getCount() <= 0) {
            onFailure(
                    new IllegalStateException(
                            "the controller sent an invalid block of producer ids: " + block));
            return;
        }
        List<Runnable> answers = new ArrayList<>();
        boolean more;
        synchronized (this) {
            check(nextId == endId, "received a block of ids before the last one was used up");
            nextId = block.getFirstProducerId();
            endId = nextId + block.getCount();
            while (nextId < endId && !waiters.isEmpty()) {
                CompletableFuture<Long> waiter = waiters.remove();
                long id = nextId++;
                answers.add(() -> waiter.complete(id));
            }
            more = !waiters.isEmpty();
            asking = more;
        }
        answers.forEach(Runnable::run);
        if (more) {
            askForBlock();
        }
    }

    private void onFailure(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        List<CompletableFuture<Long>> failed;
        synchronized (this) {
            failed = new ArrayList<>(waiters);
            waiters.clear();
            asking = false;
        }
        failed.forEach(waiter -> waiter.completeExceptionally(cause));
    }
}
