// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.IoTimer;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Decides when the appends of one log are durable. There are two ways (P25). A round of {@link
 * GroupCommit} forces the log's own segments. A small append is also copied to the journal ({@link
 * JournalCopies}), where one fsync serves all logs of the disk. With {@code flush=commit}, the
 * durable end is the higher of the two results.
 *
 * <p>A log needs a journal key for copies, and gets it in a round. For example, a new log appends
 * offsets 0 to 9. It has no key, so a round forces the segment and stores a key in the checkpoint.
 * The next append, 10 to 19, is copied. Once the journal is forced, the durable end is 20 while the
 * forced end is still 10. A truncation or a clean close drops the key, and with it all copies.
 *
 * <p>Thread-safe. Methods that say so need the log's lock.
 */
final class LogDurability {
    /** Parts of the log that are built later, because they need its {@link GroupCommit}. */
    interface Owner {
        LogGuard guard();

        LogCheckpoints checkpoints();

        /** Called when more records are durable. */
        void onDurable();

        /** Called after each round of fsync. */
        void onChanged();
    }

    private final PartitionLog log;
    private final LogEnvironment environment;
    private final LogSegments segments;
    private final DurableLogState claims;
    private final Owner owner;
    private final IoTimer forcing;

    /** Invariant: in an intact log, the forced end is at most the log end. */
    private final GroupCommit groupCommit;

    /**
     * Empty if the data directory has no journal.
     *
     * <p>Invariant: in an intact log, the durable copies end at or below the log end.
     */
    private final Optional<JournalCopies> copies;

    LogDurability(
            PartitionLog log,
            LogEnvironment environment,
            LogSegments segments,
            DurableLogState claims,
            Owner owner) {
        this.log = log;
        this.environment = environment;
        this.segments = segments;
        this.claims = claims;
        this.owner = owner;
        this.forcing = new IoTimer(environment.clock());
        this.groupCommit =
                new GroupCommit(
                        environment.flusher(),
                        this::forceAppended,
                        new FlushOutcome(),
                        environment.clock(),
                        segments.endOffset());
        this.copies =
                environment
                        .journal()
                        .map(journal ->
                                new JournalCopies(
                                        journal, log.partition(), groupCommit, owner::onDurable));
    }

    /** Returns the rounds of fsync, for the parts of the log that must not overlap with them. */
    GroupCommit rounds() {
        return groupCommit;
    }

    private boolean forcesEachAppend() {
        return log.config().flush() == FlushPolicy.COMMIT;
    }

    /** Implements {@link PartitionLog#durableEndOffset}. */
    long endOffset() {
        if (!forcesEachAppend()) {
            return segments.endOffset();
        }
        return Math.max(copiedEndOffset(), groupCommit.durableEndOffset());
    }

    private long copiedEndOffset() {
        return copies.isPresent() ? copies.get().durableEndOffset() : 0;
    }

    /** Checks that neither rounds nor copies reach beyond the log end. Needs the lock. */
    void checkInvariants() {
        long logEnd = segments.endOffset();
        long forcedEnd = groupCommit.durableEndOffset();
        long copiedEnd = copiedEndOffset();
        check(forcedEnd <= logEnd, "forced end %d > log end %d", forcedEnd, logEnd);
        check(copiedEnd <= logEnd, "end of copies %d > log end %d", copiedEnd, logEnd);
        groupCommit.checkInvariants();
        copies.ifPresent(JournalCopies::checkInvariants);
    }

    // Waiting

    /** Implements {@link PartitionLog#whenDurable}. */
    CompletableFuture<Void> whenDurable(long endOffset) {
        if (!forcesEachAppend()) {
            return CompletableFuture.completedFuture(null);
        }
        if (endOffset > segments.endOffset()) {
            return CompletableFuture.failedFuture(truncatedBelow(endOffset));
        }
        if (copies.isPresent()) {
            Optional<CompletableFuture<Void>> copied = copies.get().whenDurable(endOffset);
            if (copied.isPresent()) {
                return copied.get();
            }
        }
        return groupCommit.whenDurable(endOffset);
    }

    /** Implements {@link PartitionLog#awaitDurable}. */
    void awaitDurable(long endOffset) throws IOException {
        if (forcesEachAppend() && endOffset > endOffset()) {
            if (endOffset > segments.endOffset()) {
                // Do not wait: rounds of fsync would repeat forever and never get there.
                throw truncatedBelow(endOffset);
            }
            groupCommit.awaitDurable(endOffset);
        }
    }

    private IOException truncatedBelow(long endOffset) {
        return new IOException(
                log.directory()
                        + " was truncated: it ends at offset "
                        + segments.endOffset()
                        + ", below "
                        + endOffset);
    }

    /**
     * Forces the segments below {@code endOffset}, even if the journal has their entries. Blocks.
     */
    void force(long endOffset) throws IOException {
        groupCommit.awaitDurable(endOffset);
    }

    /**
     * Forces the segments like {@link #force}, but gives up if {@code blocked} becomes true while
     * it waits for its turn. Returns whether they are forced.
     */
    boolean forceUnless(BooleanSupplier blocked, long endOffset) throws IOException {
        if (groupCommit.durableEndOffset() < endOffset) {
            owner.guard().requireOpen();
            groupCommit.force(blocked);
        }
        return groupCommit.durableEndOffset() >= endOffset;
    }

    boolean isForcing() {
        return forcing.isRunning();
    }

    /** Returns for how long the oldest fsync or copy in progress has been running. */
    Duration outstanding() {
        return Collections.max(
                List.of(
                        forcing.outstanding(),
                        copies.map(JournalCopies::outstanding).orElse(Duration.ZERO)));
    }

    // Rounds of fsync

    /** Runs one round. Only one runs at a time, and the fsync does not hold the log's lock. */
    private long forceAppended() throws IOException {
        LogSegments.Round round;
        owner.guard().lock();
        try {
            owner.guard().requireOpen();
            round = segments.beginRound();
        } finally {
            owner.guard().unlock();
        }
        Duration took;
        beginForcing();
        try {
            owner.checkpoints().roundBegins();
            round.force();
            took = forcing.outstanding();
        } catch (TooManyOpenFilesException e) {
            postpone(round);
            throw e;
        } finally {
            forcing.end();
            round.release();
        }
        environment.listener().forced(log, took);
        if (!round.closed().isEmpty()) {
            claims.raiseRecoveryPoint(round.endOffset());
        }
        if (copies.isPresent()) {
            joinJournal(round.endOffset());
            copies.get().forced(round.active(), round.activeBytes());
        }
        owner.onChanged();
        return round.endOffset();
    }

    private void beginForcing() {
        forcing.begin();
        environment.listener().used(log);
    }

    private void postpone(LogSegments.Round round) throws IOException {
        owner.guard().lock();
        try {
            owner.guard().requireOpen(); // otherwise no later round would release the files
            round.postpone();
        } finally {
            owner.guard().unlock();
        }
    }

    /** Called after a segment was closed. */
    void onRolled() {
        if (!forcesEachAppend()) {
            // No caller waits for this round, but it raises the recovery point.
            var _ = groupCommit.whenDurable(segments.endOffset());
        }
    }

    private final class FlushOutcome implements GroupCommit.Outcome {
        @Override
        public void durable(long endOffset) {
            owner.onDurable();
        }

        @Override
        public void failed(IOException cause) {
            owner.guard().giveUp(cause);
        }
    }

    // The journal

    /**
     * Takes a journal key if the log needs one. Storing it waits for the disk and must not overlap
     * with a truncation, so it is part of a round.
     */
    private void joinJournal(long forcedEndOffset) throws IOException {
        Journal journal = environment.journal().orElseThrow();
        if (!isJournaled() && forcesEachAppend() && journal.isRunning()) {
            beginForcing();
            try {
                claims.takeJournalKey(journal.newKey(), forcedEndOffset);
            } finally {
                forcing.end();
            }
        }
    }

    /** Lets copies continue the active segment of a log that has kept its key through a crash. */
    void continueInJournal() {
        Segment active = segments.active();
        copies.orElseThrow().forced(active, active.summary().logBytes());
    }

    /** Returns whether the journal may have copies of the log's entries. */
    boolean isJournaled() {
        return claims.journalKey().isPresent();
    }

    /** Copies entries that were just appended, if the log has a key. Needs the lock. */
    void copyToJournal(ByteBuffer[] appended) {
        OptionalLong key = claims.journalKey();
        if (key.isPresent() && forcesEachAppend()) {
            copies.orElseThrow().copy(segments.active(), appended, key.getAsLong());
        }
    }

    /** Tells the journal that it need not keep the log's records. */
    void releaseCopies() {
        copies.ifPresent(JournalCopies::release);
    }

    /** Fails the callers that wait for copies. */
    void failCopies(IOException cause) {
        copies.ifPresent(copied -> copied.fail(cause));
    }

    // Truncating and closing. Except for fail, the caller holds the lock and no round runs.

    /**
     * Lowers the durable end and the stored claims to {@code endOffset}, before the log is
     * truncated there.
     */
    void truncateTo(long endOffset) throws IOException {
        copies.ifPresent(copied -> copied.truncateTo(endOffset));
        groupCommit.truncateTo(endOffset);
        claims.lowerTo(endOffset);
    }

    /**
     * Lowers the durable end and the stored claims to the log start, before all entries are
     * deleted.
     */
    void truncateAll() throws IOException {
        if (isJournaled()) {
            segments.forceAll(); // without the key, a power failure would leave holes
            copies.orElseThrow().truncateTo(claims.logStartOffset());
        }
        claims.lowerTo(claims.logStartOffset());
        groupCommit.truncateTo(claims.logStartOffset());
    }

    /** Sets the forced end of a log that was restarted, empty, at {@code offset}. */
    void restartedAt(long offset) {
        groupCommit.forced(offset);
    }

    /** Forces and closes the segments, and drops the journal key. */
    void close(ProducerStates producers) throws IOException {
        segments.close(producers, groupCommit.durableEndOffset(), copies.isPresent());
        claims.closeAt(segments.endOffset());
        groupCommit.forced(segments.endOffset());
        copies.ifPresent(JournalCopies::closed);
    }

    /** Fails all callers that wait, because the log was closed without an fsync. */
    void fail(IOException cause) {
        groupCommit.fail(cause);
        failCopies(cause);
        copies.ifPresent(JournalCopies::closed);
    }
}
