// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.journal.JournalRecord;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of a log's newest entries in the journal (P25). A copy always continues bytes that are
 * forced or copied, in the same segment. So the log is durable up to its last durable copy, and the
 * name of that segment is durable too. Entries that are not copied need a round of {@link
 * GroupCommit}.
 *
 * <p>For example, a round has forced the active segment up to position 8,000. An append of 500
 * bytes is copied, so the covered position is 8,500. When the journal has forced that copy, the
 * durable position is 8,500 too. Suppose that the journal is full and refuses the next 500 bytes,
 * but has room again for the 500 after them. A copy of only those would leave a hole after a
 * replay, so the copy has all bytes from 8,500 to 9,500.
 *
 * <p>Thread-safe; futures are completed without this object's lock.
 */
final class JournalCopies {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCopies.class);

    private final Journal journal;
    private final TopicPartition partition;
    private final GroupCommit groupCommit;
    private final Runnable onDurable;
    private final Link link = new Link(this);

    /** End offset of the last durable copy, or 0 if there is none since the last truncation. */
    private volatile long durableEndOffset;

    private JournalRecord.Log log; // needs the log's lock; null before the first copy

    // The fields below are guarded by this.

    /**
     * Copies that wait for the journal's fsync, the oldest first.
     *
     * <p>Invariant: their end offsets do not fall, and none is below {@link #durableEndOffset}.
     */
    private final Deque<Copy> pending = new ArrayDeque<>(0);

    /**
     * The only segment whose appends may be copied: the one that was active in the last round of
     * fsync. It is null before the first round, and from a truncation or a failed copy until the
     * next round.
     */
    private Segment segment;

    /** Position in {@link #segment} below which all bytes are forced or have a durable copy. */
    private long durablePosition;

    /**
     * Position in {@link #segment} where the next copy begins.
     *
     * <p>Invariant: it is at least {@link #durablePosition}. The bytes between the two are in
     * pending copies.
     */
    private long coveredPosition;

    /**
     * Whether copying has stopped because appends came faster than the journal forced them. Such a
     * log needs its own rounds anyway, so copies would only write its bytes twice. Copying resumes
     * after a round that had few new bytes.
     */
    private boolean suspended;

    /**
     * End offset of the last copy. The log must be forced up to here before the journal may free
     * its records.
     */
    private long copiedEndOffset;

    /**
     * Number of calls of {@link #release}. If it changes during a {@link #force}, a failure of that
     * force is harmless, because the copies are no longer needed.
     */
    private int releases;

    /**
     * Reference that the journal keeps until its next checkpoint. On a quiet broker that may take
     * months, so a closed log must not stay in memory through it.
     */
    private static final class Link implements Journal.JournaledLog {
        private volatile Optional<JournalCopies> copies;

        Link(JournalCopies copies) {
            this.copies = Optional.of(copies);
        }

        @Override
        public CompletableFuture<Void> force() {
            Optional<JournalCopies> open = copies;
            if (open.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            return open.get().force();
        }
    }

    private final class Copy implements Journal.Request {
        final Segment from;
        final long endPosition;
        final long endOffset;
        final CompletableFuture<Void> done = new CompletableFuture<>();

        Copy(Segment from, long endPosition, long endOffset) {
            this.from = from;
            this.endPosition = endPosition;
            this.endOffset = endOffset;
        }

        @Override
        public void durable() {
            if (noteDurable(this)) {
                onDurable.run();
                done.complete(null);
            }
        }

        @Override
        public void failed() {
            Optional<CompletableFuture<Void>> forced = forceInstead(this);
            if (forced.isPresent()) {
                completeLike(forced.get(), done);
            }
        }
    }

    /**
     * @param onDurable called when {@link #durableEndOffset} has risen
     */
    JournalCopies(
            Journal journal,
            TopicPartition partition,
            GroupCommit groupCommit,
            Runnable onDurable) {
        this.journal = journal;
        this.partition = partition;
        this.groupCommit = groupCommit;
        this.onDurable = onDurable;
    }

    /** Returns the end of the last durable copy, or 0 if there is none. */
    long durableEndOffset() {
        return durableEndOffset;
    }

    /** Checks the invariants of the positions, and of the oldest pending copy. */
    synchronized void checkInvariants() {
        check(
                durablePosition <= coveredPosition,
                "durable position %d > covered position %d",
                durablePosition,
                coveredPosition);
        if (!pending.isEmpty()) {
            long oldest = pending.getFirst().endOffset;
            check(
                    durableEndOffset <= oldest,
                    "end of durable copies %d > end of a pending copy %d",
                    durableEndOffset,
                    oldest);
        }
    }

    /** Called after a round of fsync has forced the log up to a position in a segment. */
    synchronized void forced(Segment active, long position) {
        if (active != segment) {
            segment = active;
            durablePosition = 0;
            coveredPosition = 0;
        }
        if (active.summary().logBytes() - coveredPosition <= JournalRecord.MAX_ENTRIES_BYTES) {
            suspended = false;
        }
        durablePosition = Math.max(durablePosition, position);
        coveredPosition = Math.max(coveredPosition, position);
    }

    /**
     * Copies the entries that are neither forced nor copied, if they are few. The caller holds the
     * log's lock.
     *
     * @param appended last bytes of the segment, which were just written
     * @param key journal key in the log's checkpoint
     */
    void copy(Segment active, ByteBuffer[] appended, long key) {
        long end = active.summary().logBytes();
        long from;
        synchronized (this) {
            if (active != segment || suspended) {
                return;
            }
            if (end - durablePosition > JournalRecord.MAX_ENTRIES_BYTES) {
                suspended = !pending.isEmpty();
                return;
            }
            from = coveredPosition;
        }
        List<ByteBuffer> entries = Arrays.asList(appended);
        int earlierBytes = (int) (end - from);
        for (ByteBuffer bytes : appended) {
            earlierBytes -= bytes.remaining();
        }
        if (earlierBytes > 0) {
            ByteBuffer earlier = ByteBuffer.allocate(earlierBytes);
            if (!read(active, from, earlier)) {
                return;
            }
            entries = Stream.concat(Stream.of(earlier.flip()), entries.stream()).toList();
        }
        if (log == null || log.key() != key) {
            log = new JournalRecord.Log(partition.topicId(), partition.partition(), key);
        }
        JournalRecord.UnwrittenRecord record =
                new JournalRecord.UnwrittenRecord(
                        log, active.baseOffset(), from, active.endOffset(), entries);
        Copy copy = new Copy(active, end, active.endOffset());
        synchronized (this) {
            if (segment == active && journal.add(link, copy, record)) {
                pending.add(copy);
                coveredPosition = Math.max(coveredPosition, end);
                copiedEndOffset = active.endOffset();
            }
        }
    }

    /**
     * Reads earlier appends that were not copied. Otherwise a log that always has one of them would
     * never return to the journal.
     */
    private boolean read(Segment active, long position, ByteBuffer target) {
        try {
            active.file().read(position, target);
            return !target.hasRemaining();
        } catch (IOException | OutOfMemoryError e) { // a read needs direct memory
            LOG.debug("{}: cannot read entries for the journal, so they are forced", partition, e);
            return false;
        }
    }

    /**
     * Returns a future that completes when everything below {@code endOffset} is durable, or empty
     * if no copy reaches that far.
     */
    Optional<CompletableFuture<Void>> whenDurable(long endOffset) {
        Copy last;
        synchronized (this) {
            if (endOffset <= durableEndOffset) {
                return Optional.of(CompletableFuture.completedFuture(null));
            }
            last = firstThatReaches(endOffset);
        }
        if (last == null) {
            return Optional.empty();
        }
        journal.flush();
        return Optional.of(last.done);
    }

    private Copy firstThatReaches(long endOffset) {
        Copy found = null;
        for (var copies = pending.descendingIterator(); copies.hasNext(); ) {
            Copy copy = copies.next();
            if (copy.endOffset < endOffset) {
                break;
            }
            found = copy;
        }
        return found;
    }

    /** Returns false if the copy no longer counts, because the log was truncated or has failed. */
    private synchronized boolean noteDurable(Copy copy) {
        if (!pending.remove(copy)) {
            return false;
        }
        durableEndOffset = copy.endOffset;
        if (copy.from == segment) {
            durablePosition = Math.max(durablePosition, copy.endPosition);
        }
        return true;
    }

    /**
     * Asks for a round of fsync in place of a copy that failed. Returns empty if the copy no longer
     * counts.
     */
    private synchronized Optional<CompletableFuture<Void>> forceInstead(Copy copy) {
        if (!pending.remove(copy)) {
            return Optional.empty();
        }
        segment = null; // no copy may continue this one
        return Optional.of(groupCommit.whenDurable(copy.endOffset));
    }

    private static void completeLike(CompletableFuture<Void> source, CompletableFuture<Void> done) {
        var _ =
                source.whenComplete((none, failure) -> {
                    if (failure == null) {
                        done.complete(null);
                    } else {
                        done.completeExceptionally(failure);
                    }
                });
    }

    /** Returns how long the round that this log waits for has taken so far, or zero. */
    synchronized Duration outstanding() {
        return pending.isEmpty() ? Duration.ZERO : journal.outstanding();
    }

    /** Forces the log up to its last copy, so that the journal can free its records. */
    private synchronized CompletableFuture<Void> force() {
        int releasesBefore = releases;
        return groupCommit
                .whenDurable(copiedEndOffset)
                .exceptionallyCompose(failure -> failUnlessReleased(failure, releasesBefore));
    }

    private synchronized CompletableFuture<Void> failUnlessReleased(
            Throwable failure, int releasesBefore) {
        if (releases != releasesBefore) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.failedFuture(failure);
    }

    /**
     * Unlinks a closed log from the journal. A log with copies above its forced end stays linked,
     * so that the next checkpoint fails to force it and keeps those records.
     */
    synchronized void closed() {
        if (copiedEndOffset <= groupCommit.durableEndOffset()) {
            link.copies = Optional.empty();
        }
    }

    /** Lets the journal free the records of this log without forcing it. */
    synchronized void release() {
        releases++;
        copiedEndOffset = 0;
    }

    /**
     * Forgets all copies, before the log is truncated to {@code endOffset}. The caller has forced
     * the log, and holds its lock.
     */
    void truncateTo(long endOffset) {
        List<Copy> ended;
        synchronized (this) {
            release();
            durableEndOffset = 0;
            ended = takePending();
        }
        end(
                ended,
                copy -> copy.endOffset <= endOffset,
                new IOException("the log was truncated at offset " + endOffset));
    }

    /** Fails the callers that wait for copies, unless the log has been forced that far. */
    void fail(IOException cause) {
        end(takePending(), copy -> copy.endOffset <= groupCommit.durableEndOffset(), cause);
    }

    private synchronized List<Copy> takePending() {
        List<Copy> all = new ArrayList<>(pending);
        pending.clear();
        segment = null;
        return all;
    }

    private static void end(List<Copy> copies, Predicate<Copy> isDurable, IOException otherwise) {
        for (Copy copy : copies) {
            if (isDurable.test(copy)) {
                copy.done.complete(null);
            } else {
                copy.done.completeExceptionally(otherwise);
            }
        }
    }
}
