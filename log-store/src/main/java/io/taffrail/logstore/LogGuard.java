// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.IoTimer;
import io.taffrail.logstore.files.ResourceExhaustedException;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Runs the changes of a log under its lock, and rejects them if the log is closed, has had an I/O
 * error, or is damaged and awaits repair. It also times each change, and tells its owner about
 * failures and damage.
 */
final class LogGuard {
    interface Change {
        void run() throws IOException;
    }

    interface Answer<T> {
        T get() throws IOException;
    }

    /** Receives the outcome of changes. */
    interface Owner {
        /** Called when a change has begun. */
        void began();

        /** Called when a write or an fsync has failed. The log rejects all changes from then on. */
        void gaveUp(IOException cause);

        /**
         * Called when a change has met damage and changed nothing. The caller does not hold the
         * lock.
         */
        void metDamage(DamagedEntryException met) throws IOException;
    }

    /**
     * Reason why the log rejects changes for good. The cause is null if it was not an I/O error.
     */
    private record Closed(String why, IOException cause) {}

    private static final long LOOK_AGAIN_MS = 10;

    private final Path directory;
    private final DescriptorWaitingFiles files;
    private final GroupCommit groupCommit;
    private final Owner owner;
    private final IoTimer changing;
    private final IoTimer unlocked; // of the change that runs between rounds
    private final ReentrantLock lock = new ReentrantLock();
    private volatile List<DamagedRange> damage;
    private volatile boolean awaitsRepair; // damage was found when the log was opened
    private volatile Closed closed; // null while the log is open

    /**
     * Creates the guard of a log that was just opened.
     *
     * @param files files of the log, in which truncations wait for file descriptors
     * @param damage damage that was found when the log was opened; the log rejects other changes
     *     until it is repaired
     */
    LogGuard(
            Path directory,
            DescriptorWaitingFiles files,
            GroupCommit groupCommit,
            List<DamagedRange> damage,
            Clock clock,
            Owner owner) {
        this.directory = directory;
        this.files = files;
        this.groupCommit = groupCommit;
        this.damage = damage;
        this.owner = owner;
        this.changing = new IoTimer(clock);
        this.unlocked = new IoTimer(clock);
        this.awaitsRepair = !damage.isEmpty();
    }

    void lock() {
        lock.lock();
    }

    /** Takes the lock if no thread holds it, not even the caller. Returns whether it did. */
    boolean tryLockBetweenChanges() {
        return !lock.isHeldByCurrentThread() && lock.tryLock();
    }

    void unlock() {
        lock.unlock();
    }

    /** Runs a change under the lock. A round of fsync may run at the same time. */
    <T> T changing(Answer<T> change) throws IOException {
        return tellingOfDamage(() -> {
            lock.lock();
            return changeAndUnlock(change);
        });
    }

    /**
     * Runs a change like {@link #changing}, for the upkeep thread. That thread also releases the
     * files of idle logs, so it must not wait for a truncation that waits for a file descriptor.
     *
     * @throws TooManyOpenFilesException if there is such a truncation
     */
    <T> T changingInUpkeep(Answer<T> change) throws IOException {
        return tellingOfDamage(() -> {
            lockInUpkeep();
            return changeAndUnlock(change);
        });
    }

    /**
     * Takes the lock for the upkeep thread, like {@link #changingInUpkeep}.
     *
     * @throws TooManyOpenFilesException if a truncation holds the lock and waits for a file
     *     descriptor
     */
    void lockInUpkeep() throws TooManyOpenFilesException {
        boolean interrupted = false;
        boolean locked = false;
        while (!locked) {
            try {
                locked = lock.tryLock(LOOK_AGAIN_MS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
            if (!locked && files.isWaiting()) {
                throw truncationWaits();
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private TooManyOpenFilesException truncationWaits() {
        return new TooManyOpenFilesException(
                "the truncation of " + directory + " waits for a file descriptor", null);
    }

    private <T> T changeAndUnlock(Answer<T> change) throws IOException {
        try {
            changing.begin();
            owner.began();
            requireOpen();
            return change.get();
        } catch (ResourceExhaustedException e) {
            throw e; // nothing was changed, so the caller may try again later
        } catch (IOException e) {
            throw failed(e);
        } finally {
            changing.end();
            lock.unlock();
        }
    }

    /**
     * Runs a change under the lock, while no round of fsync is running. A full disk closes the log
     * for good, like any other I/O error: claims and entries may already be gone, and a retry would
     * take unfinished steps for done. A lack of file descriptors does not close the log, because
     * {@link DescriptorWaitingFiles} prevents it from interrupting the change halfway.
     *
     * @param repairs whether the change removes damage, and so may run on a damaged log
     */
    void exclusively(boolean repairs, Change change) throws IOException {
        tellingOfDamage(() -> {
            groupCommit.exclusively(() -> runExclusive(repairs, change));
            return null;
        });
    }

    /**
     * Runs a change like {@link #exclusively}, for the upkeep thread (see {@link
     * #changingInUpkeep}).
     *
     * @throws TooManyOpenFilesException if a truncation waits for a file descriptor
     */
    void exclusivelyInUpkeep(Change change) throws IOException {
        tellingOfDamage(() -> {
            if (!groupCommit.exclusivelyUnless(
                    files::isWaiting, () -> runExclusive(false, change))) {
                throw truncationWaits();
            }
            return null;
        });
    }

    /**
     * Runs a change of the log's claims for the upkeep thread, in place of a round of fsync. So it
     * excludes truncation and a clean close, but does not hold the lock.
     *
     * @throws TooManyOpenFilesException if a truncation waits for a file descriptor
     */
    void betweenRounds(Change change) throws IOException {
        if (!groupCommit.exclusivelyUnless(files::isWaiting, () -> runUnlocked(change))) {
            throw truncationWaits();
        }
    }

    private void runUnlocked(Change change) throws IOException {
        try {
            unlocked.begin();
            owner.began();
            failingTheLog(() -> {
                requireOpen();
                change.run();
            });
        } finally {
            unlocked.end();
        }
    }

    private void runExclusive(boolean repairs, Change change) throws IOException {
        lock.lock();
        try {
            changing.begin();
            owner.began();
            failingTheLog(() -> {
                requireNotClosed();
                if (!repairs) {
                    requireNoRepair();
                }
                change.run();
            });
        } finally {
            changing.end();
            lock.unlock();
        }
    }

    /** Runs a change. Every I/O error but a lack of file descriptors is a failure of the log. */
    private void failingTheLog(Change change) throws IOException {
        try {
            change.run();
        } catch (TooManyOpenFilesException e) {
            throw e;
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /**
     * Runs a change and reports any damage it finds, because retries fail until the log is
     * repaired.
     */
    private <T> T tellingOfDamage(Answer<T> change) throws IOException {
        try {
            return change.get();
        } catch (LogFailedException e) {
            if (e.getCause() instanceof DamagedEntryException met) {
                owner.metDamage(met);
            }
            throw e;
        }
    }

    /**
     * Returns how long the change in progress has taken so far, or zero if there is none or it
     * waits for a file descriptor. Takes no lock.
     */
    Duration changeDuration() {
        return files.isWaiting()
                ? Duration.ZERO
                : Collections.max(List.of(changing.outstanding(), unlocked.outstanding()));
    }

    boolean isChanging() {
        return changing.isRunning() || unlocked.isRunning();
    }

    boolean isOpen() {
        return closed == null && !awaitsRepair;
    }

    /** Returns whether the log has had no I/O error and awaits no repair. It may be closed. */
    boolean isIntact() {
        Closed now = closed;
        return (now == null || now.cause == null) && !awaitsRepair;
    }

    void requireOpen() throws LogFailedException {
        requireNotClosed();
        requireNoRepair();
    }

    private void requireNotClosed() throws LogFailedException {
        Closed now = closed;
        if (now != null) {
            throw takesNothing(now.why, now.cause);
        }
    }

    private void requireNoRepair() throws LogFailedException {
        if (awaitsRepair) {
            throw takesNothing("it is damaged: " + damage.get(0), null);
        }
    }

    private LogFailedException takesNothing(String why, IOException cause) {
        return new LogFailedException(directory + " rejects changes: " + why, cause);
    }

    /**
     * Closes the log for changes. An earlier reason for rejecting changes stays. The caller holds
     * the lock.
     */
    void close() {
        if (closed == null) {
            closed = new Closed("it is closed", null);
        }
    }

    /** Closes the log after an I/O error, and returns the exception to throw. */
    private LogFailedException failed(IOException cause) {
        if (cause instanceof LogFailedException already) {
            return already;
        }
        // Damage is found before anything is changed, so the log stays open.
        if (!(cause instanceof DamagedEntryException)) {
            giveUp(cause);
        }
        return new LogFailedException(directory + " failed: " + cause.getMessage(), cause);
    }

    /** Closes the log after a failed write or fsync, because neither may be retried (P18). */
    void giveUp(IOException cause) {
        if (cause instanceof LogFailedException) {
            return; // the log is closed already, and the reason is known
        }
        closed = new Closed("an I/O error: " + cause.getMessage(), cause);
        groupCommit.fail(cause);
        owner.gaveUp(cause);
    }

    List<DamagedRange> damage() {
        return damage;
    }

    /** Adds a damaged range. Returns false if it was already known. */
    boolean addDamage(DamagedRange found) {
        lock.lock();
        try {
            if (damage.contains(found)) {
                return false;
            }
            List<DamagedRange> extended = new ArrayList<>(damage);
            extended.add(found);
            damage = List.copyOf(extended);
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Forgets damage from {@code endOffset} on, because those entries were removed. If no damage is
     * left, the log takes changes again. The caller holds the lock.
     */
    void forgetDamageFrom(long endOffset) {
        damage = damage.stream().filter(range -> range.fromOffset() < endOffset).toList();
        if (damage.isEmpty()) {
            awaitsRepair = false;
        }
    }
}
