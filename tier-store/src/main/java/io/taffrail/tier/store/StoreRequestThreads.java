// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs requests to the object store on separate threads, so that their callers can stop waiting.
 * Nothing ends a call into a dead NFS mount or a DNS lookup, and an interrupt would close the log
 * files that an upload reads. So a request that hangs keeps its thread until it returns.
 * Thread-safe.
 */
final class StoreRequestThreads implements AutoCloseable {
    static final int MAX_THREADS = 128;

    private static final ThreadLocal<Deadline> CURRENT = new ThreadLocal<>();

    /** Work that may hang. */
    interface Request<T> {
        T run() throws StoreException;
    }

    /** Request that hangs, and the time from which the same one may take another thread. */
    private record Stall(long sinceNanos, long retryNanos) {}

    private final class Deadline {
        volatile long nanos = System.nanoTime() + patience.toNanos();
        volatile boolean isAbandoned;
        boolean hasReturned; // guarded by the owner

        void extend(Duration extra) throws StoreException {
            if (isAbandoned) {
                throw stalled("finish a request");
            }
            nanos = System.nanoTime() + patience.plus(extra).toNanos();
        }
    }

    private final Duration patience;
    private final String advice;
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(
                    0,
                    MAX_THREADS,
                    30,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    Thread.ofPlatform().daemon().name("tier-request").factory());
    private final Map<String, Stall> stalls = new HashMap<>(); // guarded by this

    /**
     * @param patience time that a request may make no progress
     * @param advice what an operator should check after that
     */
    StoreRequestThreads(Duration patience, String advice) {
        this.patience = patience;
        this.advice = advice;
    }

    /**
     * Renews the deadline of this thread's request, if it has one. Ends a request whose caller has
     * given up.
     */
    static void noteProgress() throws StoreException {
        allow(Duration.ZERO);
    }

    /** Does the same before a step that may need more time. */
    static void allow(Duration extra) throws StoreException {
        Deadline deadline = CURRENT.get();
        if (deadline != null) {
            deadline.extend(extra);
        }
    }

    /**
     * Runs a request, and waits for as long as it makes progress.
     *
     * @param what verb and object, such as "read /mnt/tier/a"
     */
    <T> T call(String what, Request<T> request) throws StoreException {
        admit(what);
        Deadline deadline = new Deadline();
        try {
            return await(what, threads.submit(() -> run(what, request, deadline)), deadline);
        } catch (RejectedExecutionException e) {
            throw unavailable(
                    what,
                    threads.isShutdown()
                            ? "the store is closed"
                            : "%d earlier requests still hang. %s. If the store works again, restart this process"
                                    .formatted(MAX_THREADS, advice));
        } catch (InterruptedException e) {
            deadline.isAbandoned = true;
            Thread.currentThread().interrupt();
            throw unavailable(what, "the wait was interrupted");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StoreException failure) {
                throw failure;
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) e.getCause();
        }
    }

    /**
     * Fails at once while the same request hangs. It is still repeated after growing pauses,
     * because a call may never return from a mount that was replaced.
     */
    private synchronized void admit(String what) throws StoreException {
        Stall stall = stalls.get(what);
        if (stall == null) {
            return;
        }
        long now = System.nanoTime();
        if (now - stall.retryNanos < 0) {
            throw stalled(what);
        }
        stalls.put(
                what,
                new Stall(
                        stall.sinceNanos, now + patience.toNanos() + (now - stall.sinceNanos) / 4));
    }

    private <T> T run(String what, Request<T> request, Deadline deadline) throws StoreException {
        CURRENT.set(deadline);
        try {
            return request.run();
        } finally {
            CURRENT.remove();
            synchronized (this) {
                deadline.hasReturned = true;
                stalls.remove(what);
            }
        }
    }

    private <T> T await(String what, Future<T> result, Deadline deadline)
            throws StoreException, InterruptedException, ExecutionException {
        while (true) {
            try {
                return result.get(
                        Math.min(patience.toNanos(), deadline.nanos - System.nanoTime()),
                        TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                abandonIfLate(what, deadline);
            }
        }
    }

    private synchronized void abandonIfLate(String what, Deadline deadline) throws StoreException {
        long now = System.nanoTime();
        if (!deadline.hasReturned && now - deadline.nanos >= 0) {
            deadline.isAbandoned = true;
            stalls.putIfAbsent(what, new Stall(now, now + patience.toNanos()));
            throw stalled(what);
        }
    }

    private StoreException stalled(String what) {
        return unavailable(
                what, "there was no answer for %d s. %s".formatted(patience.toSeconds(), advice));
    }

    private static StoreException unavailable(String what, String reason) {
        return new StoreException(
                StoreException.Kind.UNAVAILABLE, "cannot " + what + ": " + reason);
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
