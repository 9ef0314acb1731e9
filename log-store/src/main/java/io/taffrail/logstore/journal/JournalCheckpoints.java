// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.journal.Journal.JournaledLog;
import io.taffrail.logstore.journal.Journal.State;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * Checkpoints of a {@link Journal}: when they begin, and how fast they force the logs that have
 * records in it. A log with such records is called a holder. The journal may reuse a block only
 * after the holders of its records have forced their own segments.
 *
 * <p>Forcing all holders at once would delay the journal's rounds, so a checkpoint spreads the
 * work. With eight holders, it forces one when half of the ring is used, has started five when 5/8
 * are used, and all eight at 3/4. The last quarter takes the records that come while those fsyncs
 * end.
 *
 * <p>Thread-safe; the journal's lock guards all fields.
 */
final class JournalCheckpoints {
    // Least distance between two logs that are forced early, so that this adds few fsyncs.
    private static final int EARLY_FORCE_BLOCKS = (512 << 10) / JournalBlock.BYTES;
    private static final int EARLY_FORCE_ROUNDS = 8;

    private static final JournaledLogFlusher NO_FORCING = new JournaledLogFlusher(List.of());

    private final Journal journal;
    private final Object lock;
    private final Executor executor;

    /**
     * Logs that have added a record since the last checkpoint began. The first is the next to be
     * forced early.
     *
     * <p>Invariant: while the journal runs, a log that still needs one of its records is here or in
     * {@link #forcing}.
     */
    private final Set<JournaledLog> holders = new LinkedHashSet<>();

    /**
     * Holders that the running checkpoint forces.
     *
     * <p>Invariant: it is {@link #NO_FORCING} while no checkpoint runs.
     */
    private JournaledLogFlusher forcing = NO_FORCING;

    private long blocksSinceEarlyForce;
    private long roundsSinceEarlyForce;

    /**
     * Durable end that {@link #eraseOldRecords} noted last, or {@link Long#MAX_VALUE} if the
     * journal was empty then or was emptied since.
     */
    private long endAtLastErase = Long.MAX_VALUE;

    /** Whether a checkpoint runs or waits for the executor. There is at most one. */
    private boolean checkpointRuns;

    JournalCheckpoints(Journal journal, Object lock, Executor executor) {
        this.journal = journal;
        this.lock = lock;
        this.executor = executor;
    }

    // The caller holds the journal's lock

    void added(JournaledLog holder) {
        holders.add(holder);
    }

    void roundForced(long blocks) {
        blocksSinceEarlyForce += blocks;
        roundsSinceEarlyForce++;
    }

    void emptied() {
        endAtLastErase = Long.MAX_VALUE;
    }

    /** Returns whether a log has added a record since the last checkpoint began. */
    boolean hasNewHolders() {
        return !holders.isEmpty();
    }

    List<JournaledLog> allHolders() {
        return Stream.concat(forcing.holders().stream(), holders.stream()).toList();
    }

    void checkInvariants() {
        check(
                checkpointRuns || forcing == NO_FORCING,
                "logs are being forced, but no checkpoint runs");
    }

    // The caller holds no lock

    void afterRound() {
        forceOneEarly();
        paceCheckpoint();
        checkpointIfDue(); // a failed journal is emptied only after its last round
    }

    /**
     * Forces the logs in turn, one every few rounds, so that few of their pages are dirty. The
     * kernel writes such pages back in one burst, and rounds wait behind it.
     */
    private void forceOneEarly() {
        JournaledLog oldest;
        synchronized (lock) {
            if (blocksSinceEarlyForce < EARLY_FORCE_BLOCKS
                    || roundsSinceEarlyForce < EARLY_FORCE_ROUNDS
                    || holders.isEmpty()) {
                return;
            }
            blocksSinceEarlyForce = 0;
            roundsSinceEarlyForce = 0;
            oldest = holders.iterator().next();
            holders.remove(oldest);
            holders.add(oldest); // it stays a holder, so that the checkpoint sees a failure
        }
        var _ = oldest.force();
    }

    /** Implements {@link Journal#eraseOldRecords}. */
    void eraseOldRecords() {
        synchronized (lock) {
            Journal.Progress now = journal.progress();
            if (now.state() != State.RUNNING || !now.quiet()) {
                return;
            }
            boolean wasEmpty = now.durableEnd() < endAtLastErase;
            boolean wasOverwritten = now.durableEnd() - endAtLastErase >= now.start().blocks();
            if (wasEmpty || wasOverwritten) {
                endAtLastErase = now.emptied() ? Long.MAX_VALUE : now.durableEnd();
                return;
            }
            journal.moveTo(State.ERASING);
        }
        paceCheckpoint();
        checkpointIfDue();
    }

    void checkpointIfDue() {
        synchronized (lock) {
            Journal.Progress now = journal.progress();
            boolean due =
                    switch (now.state()) {
                        case RUNNING ->
                                now.durableEnd() - now.start().first() >= now.start().blocks() / 2;
                        case PAUSED, ERASING, FAILED -> !now.emptied() && now.quiet();
                        case NEW, KEPT, CLOSED -> false;
                    };
            if (checkpointRuns || !due) {
                return;
            }
            checkpointRuns = true;
        }
        executor.execute(this::checkpoint);
    }

    /**
     * Begins a checkpoint of the blocks below the durable end. Logs that add records from now on
     * become holders of the next one.
     */
    private void checkpoint() {
        JournaledLogFlusher begun;
        JournalStart moved;
        boolean stopped;
        synchronized (lock) {
            Journal.Progress now = journal.progress();
            begun = new JournaledLogFlusher(List.copyOf(holders));
            forcing = begun;
            holders.clear();
            moved = new JournalStart(now.durableEnd(), now.start().blocks(), now.forcedBytes());
            stopped = now.state() != State.RUNNING && now.quiet();
        }
        var _ =
                begun.done()
                        .whenCompleteAsync(
                                (none, failure) -> finishCheckpoint(moved, stopped, failure),
                                executor);
        paceCheckpoint();
    }

    /**
     * Lets the checkpoint force its logs in step with the rounds: all of them by the time that
     * three quarters are used, or at once if the journal has stopped. The caller holds no lock.
     */
    private void paceCheckpoint() {
        JournaledLogFlusher paced;
        double share;
        synchronized (lock) {
            Journal.Progress now = journal.progress();
            paced = forcing;
            double used = (double) (now.durableEnd() - now.start().first()) / now.start().blocks();
            share = now.state() == State.RUNNING ? 4 * (used - 0.5) : 1;
        }
        paced.forceUpTo(share);
    }

    private void finishCheckpoint(JournalStart moved, boolean stopped, Throwable failure) {
        boolean freed = journal.endCheckpoint(moved, stopped, failure);
        synchronized (lock) {
            checkpointRuns = false;
            forcing = NO_FORCING;
        }
        if (freed) {
            checkpointIfDue();
        }
    }
}
