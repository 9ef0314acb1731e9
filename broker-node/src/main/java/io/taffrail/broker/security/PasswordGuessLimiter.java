// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Limits the guessing of passwords (U4). One thread checks them, and the clients' addresses take
 * turns. After 10 failures of a name at an address, it checks only one attempt every 5 s. It
 * refuses the others unchecked, because an answer for the right password would let a guesser go on
 * at full speed. Thread-safe.
 */
final class PasswordGuessLimiter implements AutoCloseable {
    static final int FREE_FAILURES = 10;
    static final int SECONDS_PER_FAILURE = 5;

    /**
     * Cost of a failure soon after a change of the password. A new salt makes programs with the
     * former one look like guessers.
     */
    static final int MS_PER_FAILURE_AFTER_A_CHANGE = 100;

    static final int MAX_WAITING_OF_AN_ADDRESS = 100;
    private static final int MAX_WAITING = 2_000;
    private static final int SOURCE_BYTES = 400;
    private static final int IPV6_NETWORK_BYTES = 8;

    /** Rest after a failure, as a multiple of its work. So guessers get a fifth of one core. */
    private static final int REST = 4;

    /**
     * Returns the key of a right password, or empty for a guess. Throws for a wrong one that is no
     * guess.
     */
    @FunctionalInterface
    interface Check {
        Optional<UserKey> get() throws RefusedException;
    }

    private record Source(String name, String network) {}

    private static final class Standing {
        final String name;
        final RateLimit failures; // in milliseconds
        int waiting;

        Standing(String name, long nowNanos) {
            this.name = name;
            failures =
                    new RateLimit(
                            1_000,
                            Duration.ofSeconds((FREE_FAILURES - 1L) * SECONDS_PER_FAILURE),
                            nowNanos);
        }
    }

    private record Attempt(Standing standing, Check check, CompletableFuture<UserKey> result) {}

    private final Clock clock;
    private final Predicate<String> hasNewPassword;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    new ThreadFactoryBuilder().setNameFormat("passwords").setDaemon(true).build());

    // Guarded by this
    private final Cache<Source, Standing> sources;
    private final Map<String, Deque<Attempt>> turns =
            new LinkedHashMap<>(); // the next network first
    private int waiting;

    PasswordGuessLimiter(Clock clock, Predicate<String> hasNewPassword, long cacheBytes) {
        this.clock = clock;
        this.hasNewPassword = hasNewPassword;
        this.sources =
                CacheBuilder.newBuilder()
                        .concurrencyLevel(1)
                        .maximumSize(cacheBytes / SOURCE_BYTES)
                        .build();
    }

    /**
     * Completes with the key that a check returns, or fails with a {@link RefusedException}.
     *
     * @param quick check that may miss a right password. It runs on the caller's thread if no other
     *     attempt of this source waits, because each miss is then counted before the next one
     * @param full check that decides
     */
    synchronized CompletableFuture<UserKey> check(
            String name, InetAddress address, Supplier<Optional<UserKey>> quick, Check full) {
        String network = networkOf(address);
        Source source = new Source(name, network);
        Standing former = sources.getIfPresent(source);
        if (former != null && isBlocked(former)) {
            return failedFuture(tooManyFailures());
        }
        boolean hasRoom = hasRoom(network);
        // A flood of invented names must not push the others out, so they share one entry.
        Standing standing =
                sources.asMap()
                        .computeIfAbsent(
                                hasRoom || former != null ? source : new Source("", network),
                                first -> new Standing(first.name, clock.nanoTime()));
        boolean isFirst = standing.waiting == 0 && !isBlocked(standing);
        Optional<UserKey> known = isFirst ? quick.get() : Optional.empty();
        if (known.isPresent()) {
            return completedFuture(known.get());
        }
        if (!hasRoom) {
            if (isFirst) {
                countFailure(standing);
            }
            return failedFuture(overloaded("too many passwords wait for their check"));
        }
        Attempt attempt =
                new Attempt(
                        standing,
                        () -> {
                            Optional<UserKey> key = quick.get();
                            return key.isPresent() ? key : full.get();
                        },
                        new CompletableFuture<>());
        turns.computeIfAbsent(network, first -> new ArrayDeque<>()).add(attempt);
        standing.waiting++;
        waiting++;
        thread.execute(this::checkNext);
        return attempt.result;
    }

    /** Takes all of an IPv6 network for one address, because one machine can use them all. */
    private static String networkOf(InetAddress address) {
        byte[] bytes = address.getAddress();
        return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, IPV6_NETWORK_BYTES));
    }

    private boolean hasRoom(String network) {
        Deque<Attempt> own = turns.get(network);
        return waiting < MAX_WAITING
                && !thread.isShutdown()
                && (own == null || own.size() < MAX_WAITING_OF_AN_ADDRESS);
    }

    private boolean isBlocked(Standing standing) {
        return standing.failures.debtNanos(clock.nanoTime()) > 0;
    }

    private void countFailure(Standing standing) {
        standing.failures.take(
                hasNewPassword.test(standing.name)
                        ? MS_PER_FAILURE_AFTER_A_CHANGE
                        : SECONDS_PER_FAILURE * 1_000L,
                clock.nanoTime());
    }

    private synchronized Attempt takeNext() {
        String network = turns.keySet().iterator().next();
        Deque<Attempt> own = turns.remove(network);
        Attempt next = own.remove();
        if (!own.isEmpty()) {
            turns.put(network, own);
        }
        waiting--;
        return next;
    }

    private void checkNext() {
        Attempt attempt = takeNext();
        long startNanos = clock.nanoTime();
        try {
            attempt.result.complete(decide(attempt));
        } catch (RefusedException | RuntimeException e) {
            attempt.result.completeExceptionally(e);
            LockSupport.parkNanos(
                    Math.min(
                            REST * (clock.nanoTime() - startNanos),
                            TimeUnit.MILLISECONDS.toNanos(200)));
        }
    }

    private UserKey decide(Attempt attempt) throws RefusedException {
        try {
            if (isBlocked(attempt.standing)) {
                throw tooManyFailures();
            }
            Optional<UserKey> key = attempt.check.get();
            if (key.isEmpty()) {
                countFailure(attempt.standing);
            }
            return key.orElseThrow(PasswordVerifier::wrong);
        } finally {
            synchronized (this) {
                attempt.standing.waiting--;
            }
        }
    }

    private static RefusedException tooManyFailures() {
        return overloaded(
                "this name has had too many wrong passwords from this address, so only one is checked every %d s"
                        .formatted(SECONDS_PER_FAILURE));
    }

    private static RefusedException overloaded(String why) {
        return new RefusedException(LogFailure.of(LogError.OVERLOADED, why));
    }

    @Override
    public synchronized void close() {
        thread.shutdownNow();
    }
}
