// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.TaffrailException;
import io.taffrail.model.Clock;
import io.taffrail.model.Futures;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Caches the latest answer to one admin call, which all browser tabs of a console session share. It
 * asks the cluster only when a caller wants a newer answer, and never twice at a time. Thread-safe.
 */
public final class CachedAdminQuery<T> {
    private static final Duration OVERDUE = Duration.ofSeconds(3);

    /** Age at which a value does not count as current while a newer one is asked for. */
    private static final Duration OUTDATED = Duration.ofSeconds(15);

    /**
     * Factor by which a slow answer lengthens the pause after it, and the most by which it does.
     */
    private static final int REST = 3;

    /**
     * State at one time.
     *
     * @param value empty before the first answer, and after a refusal
     * @param time time of the value
     * @param failure result of the last question, if it failed
     * @param overdue whether the next answer takes unusually long, or was not asked for in a long
     *     time
     */
    public record State<T>(
            Optional<T> value, Instant time, Optional<RuntimeException> failure, boolean overdue) {
        public boolean isCurrent() {
            return value.isPresent() && failure.isEmpty() && !overdue;
        }
    }

    private final Supplier<CompletableFuture<T>> source;
    private final Clock clock;
    private Optional<T> value = Optional.empty();
    private Optional<RuntimeException> failure = Optional.empty();
    private Instant time = Instant.EPOCH;
    private CompletableFuture<Void> answer; // null before the first question
    private boolean asking;
    private long askedNanos;
    private long tookNanos;
    private long valueNanos;

    CachedAdminQuery(Supplier<CompletableFuture<T>> source, Clock clock) {
        this.source = source;
        this.clock = clock;
    }

    /**
     * Returns whether a failure means that the cluster does not answer, rather than that it
     * refuses.
     */
    public static boolean isOutage(RuntimeException failure) {
        return failure instanceof TaffrailException known
                && (known.retriable()
                        || Set.of("UNAVAILABLE", "DEADLINE_EXCEEDED").contains(known.code()));
    }

    /** Asks again if the last question is older than {@code maxAge}. Does not block. */
    public synchronized void refresh(Duration maxAge) {
        long pauseNanos = Math.max(maxAge.toNanos(), REST * Math.min(tookNanos, maxAge.toNanos()));
        if (answer != null && (asking || clock.nanoTime() - askedNanos < pauseNanos)) {
            return;
        }
        CompletableFuture<T> asked = source.get();
        CompletableFuture<Void> mine = new CompletableFuture<>();
        answer = mine;
        asking = true;
        askedNanos = clock.nanoTime();
        var _ = asked.whenComplete((result, thrown) -> answered(mine, result, thrown));
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private synchronized void answered(
            CompletableFuture<Void> question, T result, Throwable thrown) {
        if (question == answer) {
            asking = false;
            tookNanos = thrown == null ? clock.nanoTime() - askedNanos : 0;
            failure = Optional.ofNullable(thrown).map(CachedAdminQuery::unwrapped);
            if (thrown == null) {
                value = Optional.of(result);
                valueNanos = clock.nanoTime();
                time = Instant.ofEpochMilli(clock.wallMs());
            } else if (!isOutage(failure.get())) {
                value = Optional.empty(); // such as after a permission was withdrawn
            }
        }
        question.complete(null);
    }

    private static RuntimeException unwrapped(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        return cause instanceof RuntimeException known ? known : new IllegalStateException(cause);
    }

    /** Drops the answer and the question in progress, because the user has changed the cluster. */
    synchronized void forget() {
        answer = null;
        value = Optional.empty();
        failure = Optional.empty();
    }

    /**
     * Waits for the question in progress, counting from when it was asked.
     *
     * @param patience limit if there is a recent value or a failure to show instead
     * @param firstPatience limit otherwise
     */
    public State<T> await(Duration patience, Duration firstPatience) {
        CompletableFuture<Void> awaited;
        long leftNanos;
        synchronized (this) {
            if (answer == null) {
                refresh(Duration.ZERO);
            }
            awaited = answer;
            boolean first = failure.isEmpty() && (value.isEmpty() || isOutdated());
            leftNanos =
                    askedNanos + (first ? firstPatience : patience).toNanos() - clock.nanoTime();
        }
        awaited.copy().completeOnTimeout(null, Math.max(0, leftNanos), TimeUnit.NANOSECONDS).join();
        return state();
    }

    public synchronized State<T> state() {
        long usualNanos = Math.max(OVERDUE.toNanos(), 2 * tookNanos);
        return new State<>(
                value,
                time,
                failure,
                asking && (isOutdated() || clock.nanoTime() - askedNanos > usualNanos));
    }

    private boolean isOutdated() {
        return askedNanos - valueNanos > OUTDATED.toNanos() + REST * tookNanos;
    }
}
