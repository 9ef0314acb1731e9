// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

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
 * GroupCommit}. Thread-safe; futures are completed without this object's lock.
 */
final class JournalCopies {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCopies.class);

    private final Journal journal;
    private final TopicPartition partition;
    private final GroupCommit groupCommit;
    private final Runnable onDurable;
    private final Link link = new Link(this);
    private volatile long durableEndOffset;
    private JournalRecord.Log log; // needs the log's lock; null before the first copy

    // Guarded by this
    private final Deque<Copy> pending = new ArrayDeque<>(0);
    private Segment segment; // active in the last round of fsync; null before the first
    private long durablePosition; // in that segment: end of the bytes that are durable
    private long coveredPosition; // the same, including pending copies
    private boolean suspended; // appends came faster than copies, so rounds forced those again
    private long copiedEndOffset;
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
            return copies.map(JournalCopies::force)
                    .orElseGet(() -> CompletableFuture.completedFuture(null));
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
            forceInstead(this).ifPresent(forced -> completeLike(forced, done));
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

    /** Called after a round of fsync has forced the log up to a position in a segment. */
    synchronized void forced(Segment active, long position) {
        if (active != segment) {
            segment = active;
            durablePosition = 0;
            coveredPosition = 0;
        }
        suspended &= active.summary().logBytes() - coveredPosition > JournalRecord.MAX_ENTRIES_BYTES;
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

    private synchronized CompletableFuture<Void> force() {
        int before = releases;
        return groupCommit
                .whenDurable(copiedEndOffset)
                .exceptionallyCompose(failure ->
                        wasReleasedSince(before)
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(failure));
    }

    private synchronized boolean wasReleasedSince(int before) {
        return releases != before;
    }

    /**
     * Called when the log is closed. The journal must still hear of copies that were never forced.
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
