// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;

/**
 * Requests that wait until an offset, such as the high watermark, has moved far enough. The thread
 * that moves the offset completes them, outside this object's lock. Thread-safe.
 */
final class CommitWaiters {
    private record Waiter(
            long endOffset, long deadlineNanos, CompletableFuture<Optional<LogFailure>> done) {}

    /**
     * Lowest offset first. Each waiter needs an offset above {@link #reachedOffset}, and there are
     * none once {@link #over} is set. The thread that removes a waiter completes it. This lock
     * guards all three fields.
     */
    private final PriorityQueue<Waiter> waiters =
            new PriorityQueue<>((a, b) -> Long.compare(a.endOffset, b.endOffset));

    /** Highest offset that was reported. It never falls, even if reports overtake each other. */
    private long reachedOffset;

    /** Why the leadership ended, or null while it lasts. The first reason stays. */
    private LogFailure over;

    CommitWaiters(long reachedOffset) {
        this.reachedOffset = reachedOffset;
    }

    /**
     * Waits until the offset has reached {@code endOffset}. The result is empty then, or the reason
     * why it did not happen.
     */
    CompletableFuture<Optional<LogFailure>> await(long endOffset, long deadlineNanos) {
        CompletableFuture<Optional<LogFailure>> done = new CompletableFuture<>();
        synchronized (this) {
            if (reachedOffset < endOffset && over == null) {
                waiters.add(new Waiter(endOffset, deadlineNanos, done));
                return done;
            }
        }
        done.complete(
                reachedOffset() >= endOffset ? Optional.empty() : Optional.ofNullable(over()));
        return done;
    }

    /** Completes the requests that wait for an offset up to {@code offset}. */
    void reached(long offset) {
        List<Waiter> completed = new ArrayList<>();
        synchronized (this) {
            reachedOffset = Math.max(reachedOffset, offset);
            while (!waiters.isEmpty() && waiters.peek().endOffset <= reachedOffset) {
                completed.add(waiters.poll());
            }
        }
        completed.forEach(waiter -> waiter.done.complete(Optional.empty()));
    }

    /** Fails all waiting requests and later ones, because the leadership ended (P15). */
    void end(LogFailure failure) {
        List<Waiter> ended;
        synchronized (this) {
            if (over == null) {
                over = failure;
            }
            ended = new ArrayList<>(waiters);
            waiters.clear();
        }
        ended.forEach(waiter -> waiter.done.complete(Optional.of(failure)));
    }

    /** Fails the requests whose deadline has passed. */
    void expire(long nowNanos, LogFailure failure) {
        List<Waiter> expired = new ArrayList<>();
        synchronized (this) {
            for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
                Waiter waiter = each.next();
                if (waiter.deadlineNanos - nowNanos <= 0) {
                    each.remove();
                    expired.add(waiter);
                }
            }
        }
        expired.forEach(waiter -> waiter.done.complete(Optional.of(failure)));
    }

    synchronized int size() {
        return waiters.size();
    }

    private synchronized long reachedOffset() {
        return reachedOffset;
    }

    private synchronized LogFailure over() {
        return over;
    }
}
