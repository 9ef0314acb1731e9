// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit: one fsync makes the appends of many callers durable. A round forces everything that
 * was appended before it began, and then completes the callers whose offsets it covered. Callers
 * that come during a round are served by the next one. Rounds never overlap, and appends never wait
 * for one. Thread-safe.
 *
 * <p>For example, caller A appends up to offset 10 and waits, so a round begins. During its fsync,
 * B appends up to 20 and C up to 30. The round completes only A: the fsync may have written the
 * records of B and C too, but nothing proves that. The second round completes both, so three
 * appends have cost two fsyncs.
 *
 * <p>If no round is running, a caller that waits runs the round itself, so that a single appender
 * needs no hand-over between threads. If more callers wait when that round ends, a thread of the
 * executor runs the next rounds, so that no caller's thread works for others. After a round that
 * served several appenders, the next one waits briefly for them to append again ({@link
 * GroupCommitDelay}).
 *
 * <p>After the first failure nothing is forced again, and all callers get the error (P18). A lack
 * of file descriptors is not a failure: the round runs again after a pause. No thread waits during
 * the pause, so that other logs on the same executor are forced meanwhile.
 */
final class GroupCommit {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);
    private static final long RETRY_MS = 5;
    private static final long LOOK_AGAIN_MS = 10;

    /** Work of one round. */
    interface Round {
        /**
         * Forces the log and returns the offset below which everything is durable now.
         *
         * @throws TooManyOpenFilesException if the next round must force what this one could not
         */
        long run() throws IOException;
    }

    /** Action that must not overlap with a round. */
    interface Exclusive {
        void run() throws IOException;
    }

    /** Receives the result of each round. Called without any lock. */
    interface Outcome {
        void durable(long endOffset);

        void failed(IOException cause);
    }

    private record Waiter(long endOffset, CompletableFuture<Void> done) {}

    private final Executor executor;
    private final Round round;
    private final Outcome outcome;
    private final Clock clock;
    private final GroupCommitDelay delay; // used only by the thread that runs a round

    /** Guards all changes of the fields below. Never held during a round. */
    private final Object lock = new Object();

    /**
     * Callers that wait, the lowest offset first.
     *
     * <p>Invariant: each waits for an offset above {@link #durableEndOffset}. While there is one,
     * {@link #running} or {@link #scheduled} is set, so no caller is forgotten.
     */
    private final PriorityQueue<Waiter> waiters =
            new PriorityQueue<>((a, b) -> Long.compare(a.endOffset, b.endOffset));

    /** Invariant: this is the size of {@link #waiters}. It can be read without the lock. */
    private volatile int waiting;

    /**
     * Whether a thread has the sole right to run a round or an exclusive action. Only that thread
     * clears it, or passes the right on to the executor.
     */
    private boolean running;

    /** Whether the executor was asked to run rounds and has not started yet. */
    private boolean scheduled;

    /**
     * Whether the last round lacked a file descriptor. Only the first such round in a row logs a
     * warning.
     */
    private boolean postponed;

    /**
     * Error that ended the rounds for good, or null.
     *
     * <p>Invariant: once it is set, it is never cleared, and no caller waits.
     */
    private IOException failure;

    /**
     * The log's forced end: the segments are forced below it. Copies in the journal do not count
     * here. Only a truncation or a restart of the log lowers it.
     */
    private volatile long durableEndOffset;

    GroupCommit(
            Executor executor, Round round, Outcome outcome, Clock clock, long durableEndOffset) {
        this.executor = executor;
        this.round = round;
        this.outcome = outcome;
        this.clock = clock;
        this.delay = new GroupCommitDelay(clock);
        this.durableEndOffset = durableEndOffset;
    }

    /** Returns the offset below which everything is durable. */
    long durableEndOffset() {
        return durableEndOffset;
    }

    /**
     * Returns whether {@link #durableEndOffset} includes all that rounds have forced. A round that
     * is running, or has failed after its fsync, may have forced more.
     */
    boolean isSettled() {
        synchronized (lock) {
            return !running && failure == null;
        }
    }

    /** Checks the invariants of the fields. They hold at any time, also after a failure. */
    void checkInvariants() {
        synchronized (lock) {
            check(
                    waiting == waiters.size(),
                    "%d callers are counted, but %d wait",
                    waiting,
                    waiters.size());
            if (waiters.isEmpty()) {
                return;
            }
            long lowest = waiters.peek().endOffset;
            check(
                    durableEndOffset < lowest,
                    "a caller waits for %d, but the forced end is %d",
                    lowest,
                    durableEndOffset);
            check(failure == null, "a caller waits although the log has failed");
            check(running || scheduled, "a caller waits, but no round runs or is scheduled");
        }
    }

    /**
     * Returns a future that completes when everything below {@code endOffset} is durable. It fails
     * if that can no longer happen.
     */
    CompletableFuture<Void> whenDurable(long endOffset) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        boolean begin;
        synchronized (lock) {
            if (completeAtOnce(endOffset, done)) {
                return done;
            }
            enqueue(new Waiter(endOffset, done));
            begin = mustSchedule();
        }
        if (begin) {
            executor.execute(this::runScheduled);
        }
        return done;
    }

    /**
     * Waits until everything below {@code endOffset} is durable.
     *
     * @throws IOException if that can no longer happen
     */
    void awaitDurable(long endOffset) throws IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        boolean begin;
        synchronized (lock) {
            if (!completeAtOnce(endOffset, done)) {
                enqueue(new Waiter(endOffset, done));
            }
            begin = !running && !done.isDone();
            running |= begin;
        }
        if (begin && runRound()) {
            executor.execute(this::runRounds);
        }
        join(done);
    }

    /**
     * Returns whether the caller must ask the executor to run rounds. The caller holds the lock.
     */
    private boolean mustSchedule() {
        boolean must = !running && !scheduled && !waiters.isEmpty();
        scheduled |= must;
        return must;
    }

    /**
     * Runs the rounds that the executor was asked for. They count as running only from here on, so
     * that a truncation need not wait until the executor has a free thread.
     */
    private void runScheduled() {
        synchronized (lock) {
            scheduled = false;
            if (running || waiters.isEmpty()) {
                return; // the thread that runs a round also serves the waiters
            }
            running = true;
        }
        runRounds();
    }

    private void enqueue(Waiter waiter) {
        waiters.add(waiter);
        waiting = waiters.size();
    }

    /**
     * Completes {@code done} if it needs no round, and returns whether it did. The caller holds the
     * lock.
     */
    private boolean completeAtOnce(long endOffset, CompletableFuture<Void> done) {
        if (durableEndOffset >= endOffset) {
            done.complete(null);
        } else if (failure != null) {
            done.completeExceptionally(failure);
        }
        return done.isDone();
    }

    private static void join(Future<Void> done) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    done.get();
                    return;
                } catch (InterruptedException e) {
                    // Keep waiting, because the records are written and the caller must learn
                    // whether they become durable.
                    interrupted = true;
                } catch (ExecutionException e) {
                    throw new IOException(e.getCause().getMessage(), e.getCause());
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void runRounds() {
        while (runRound()) {
            // serve the callers that still wait
        }
    }

    /**
     * Runs one round. Returns true if more callers wait. Then {@code running} stays set, and the
     * caller must run the next round or pass it to the executor.
     */
    private boolean runRound() {
        delay.gather(() -> waiting);
        IOException failed = null;
        long end = 0;
        long beganNanos = clock.nanoTime();
        try {
            end = round.run();
        } catch (TooManyOpenFilesException e) {
            postpone(e);
            return false;
        } catch (IOException e) {
            failed = e;
        } catch (RuntimeException | Error e) {
            // This is a bug, or the heap is full. Callers must not wait forever. The fsync itself
            // may have failed, so it is not retried. A lack of direct memory does not end up here:
            // in a round only DurableLogState needs direct memory, and it can do without.
            failed = new IOException("a round of fsync was aborted: " + e, e);
        }
        long tookNanos = clock.nanoTime() - beganNanos;
        List<Waiter> served = new ArrayList<>();
        boolean moreWait;
        synchronized (lock) {
            postponed = false;
            if (failed == null) {
                durableEndOffset = end;
                served.addAll(takeServed(end));
            } else {
                failure = failed;
                served.addAll(takeAll());
            }
            delay.noteRound(tookNanos, served.size() + waiters.size());
            moreWait = !waiters.isEmpty();
            running = moreWait;
            lock.notifyAll();
        }
        if (failed == null) {
            outcome.durable(end);
            completeAll(served);
        } else {
            outcome.failed(failed);
            failAll(served, failed);
        }
        return moreWait;
    }

    /** Runs the round again after a pause. No round counts as running until then. */
    private void postpone(TooManyOpenFilesException cause) {
        boolean first;
        boolean begin;
        synchronized (lock) {
            first = !postponed;
            postponed = true;
            running = false;
            lock.notifyAll();
            begin = mustSchedule();
        }
        if (first) {
            LOG.warn(
                    "an fsync is waiting, because this process has no file descriptor left;"
                            + " raise its limit of open files: {}",
                    cause.getMessage());
        }
        if (begin) {
            CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, executor)
                    .execute(this::runScheduled);
        }
    }

    /**
     * Runs a round. Does nothing if {@code blocked} returns true while another round or action is
     * running, because that one will not end soon. Does not wait for a file descriptor either.
     * Callers read the result from {@link #durableEndOffset}.
     */
    void force(BooleanSupplier blocked) {
        if (begin(false, blocked) && runRound()) {
            executor.execute(this::runRounds);
        }
    }

    /** Runs {@code action} while no round is running. */
    void exclusively(Exclusive action) throws IOException {
        var _ = exclusivelyUnless(() -> false, action);
    }

    /**
     * Runs {@code action} while no round is running. Returns false without running it if {@code
     * blocked} returns true, because the current round or action will not end soon.
     */
    boolean exclusivelyUnless(BooleanSupplier blocked, Exclusive action) throws IOException {
        if (!begin(true, blocked)) {
            return false;
        }
        try {
            action.run();
        } finally {
            if (endExclusive()) {
                executor.execute(this::runScheduled);
            }
        }
        return true;
    }

    /**
     * Waits until no round or action is running, then claims the right to run one. Returns false if
     * {@code blocked} returns true first, or if the caller wants to run a round after a failure.
     */
    private boolean begin(boolean exclusively, BooleanSupplier blocked) {
        boolean interrupted = false;
        boolean begun;
        synchronized (lock) {
            while (running && !blocked.getAsBoolean()) {
                try {
                    lock.wait(LOOK_AGAIN_MS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            begun = !running && (exclusively || failure == null);
            running |= begun;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return begun;
    }

    /**
     * Ends an exclusive action. Returns true if callers wait and no thread serves them. Then the
     * caller must ask the executor to run rounds.
     */
    private boolean endExclusive() {
        synchronized (lock) {
            running = false;
            lock.notifyAll();
            return mustSchedule();
        }
    }

    /**
     * Marks everything below {@code endOffset} as durable, because it was forced outside a round.
     * Called within {@link #exclusively}.
     */
    void forced(long endOffset) {
        List<Waiter> served;
        synchronized (lock) {
            durableEndOffset = endOffset;
            served = takeServed(endOffset);
        }
        completeAll(served);
    }

    /**
     * Notes that the log was truncated to {@code endOffset} and is durable up to there. Fails the
     * callers that wait for a higher offset, because records appended there later are different
     * ones. Called within {@link #exclusively}.
     */
    void truncateTo(long endOffset) {
        forced(endOffset);
        fail(new IOException("the log was truncated at offset " + endOffset), false);
    }

    /** Fails all waiting callers and all later ones. */
    void fail(IOException cause) {
        fail(cause, true);
    }

    private void fail(IOException cause, boolean forGood) {
        List<Waiter> told;
        synchronized (lock) {
            if (forGood && failure == null) {
                failure = cause;
            }
            told = takeAll();
        }
        failAll(told, cause);
    }

    // Completing a future runs the caller's code, so these two are called without the lock.

    private static void completeAll(List<Waiter> served) {
        for (Waiter waiter : served) {
            waiter.done.complete(null);
        }
    }

    private static void failAll(List<Waiter> told, IOException cause) {
        for (Waiter waiter : told) {
            waiter.done.completeExceptionally(cause);
        }
    }

    private List<Waiter> takeServed(long endOffset) {
        List<Waiter> served = new ArrayList<>();
        while (!waiters.isEmpty() && waiters.peek().endOffset <= endOffset) {
            served.add(waiters.poll());
        }
        waiting = waiters.size();
        return served;
    }

    private List<Waiter> takeAll() {
        List<Waiter> all = new ArrayList<>(waiters);
        waiters.clear();
        waiting = 0;
        return all;
    }
}
