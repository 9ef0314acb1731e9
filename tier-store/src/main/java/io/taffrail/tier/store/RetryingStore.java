// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.model.Backoff;
import io.taffrail.model.Clock;
import io.taffrail.tier.store.ObjectStore.Listed;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Store that retries transient errors, for work that runs once, such as a restore. Leaders and
 * readers repeat their own work instead. Every request may be repeated, because it is idempotent.
 * Thread-safe.
 */
public final class RetryingStore implements ObjectStore {
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(100), Duration.ofSeconds(4));

    /** Attempts until the store has answered once, so that a wrong address fails within seconds. */
    private static final int FIRST_ATTEMPTS = 6;

    private static final int ATTEMPTS = 14;

    private final ObjectStore store;
    private final Duration atMost;
    private final Clock clock;
    private final Pause pause;
    private volatile boolean hasAnswered;

    /** Wait between two attempts. */
    public interface Pause {
        void take(Duration time) throws InterruptedException;
    }

    private interface Request<T> {
        T run() throws StoreException;
    }

    /**
     * Creates a store with its own source of time.
     *
     * @param atMost time after which a request is not repeated again
     */
    public RetryingStore(ObjectStore store, Duration atMost, Clock clock, Pause pause) {
        this.store = store;
        this.atMost = atMost;
        this.clock = clock;
        this.pause = pause;
    }

    /** Returns a store that outlasts an outage of about half a minute. */
    public static ObjectStore withBackoff(ObjectStore store) {
        return new RetryingStore(
                store, Duration.ofMinutes(1), Clock.SYSTEM, time -> Thread.sleep(time.toMillis()));
    }

    /** Returns a store for the few requests of a probe, which must report an outage at once. */
    public static ObjectStore withoutPauses(ObjectStore store) {
        return new RetryingStore(store, Duration.ofSeconds(2), Clock.SYSTEM, time -> {});
    }

    private <T> T retry(Request<T> request) throws StoreException {
        long startNanos = clock.nanoTime();
        for (int attempt = 1; ; attempt++) {
            try {
                T answer = request.run();
                hasAnswered = true;
                return answer;
            } catch (StoreException e) {

                if (e.kind() != StoreException.Kind.UNAVAILABLE
                        || attempt >= (hasAnswered || e.isOverload() ? ATTEMPTS : FIRST_ATTEMPTS)
                        || clock.nanoTime() - startNanos >= atMost.toNanos()) {
                    throw e;
                }
                pauseAfter(attempt, e);
            }
        }
    }

    private void pauseAfter(int attempt, StoreException failure) throws StoreException {
        try {
            pause.take(BACKOFF.withJitterAfter(attempt, ThreadLocalRandom.current().nextDouble()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure.addSuppressed(e);
            throw failure;
        }
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        retry(() -> {
            store.put(key, content);
            return null;
        });
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        return retry(() -> store.get(key, position, bytes));
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        return retry(() -> store.getWhole(key, maxBytes));
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        return retry(() -> store.list(folder, afterKey));
    }

    @Override
    public List<String> folders(String folder) throws StoreException {
        return retry(() -> store.folders(folder));
    }

    @Override
    public void delete(String key) throws StoreException {
        retry(() -> {
            store.delete(key);
            return null;
        });
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void close() {
        store.close();
    }
}
