// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.ProducedBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the groups and queues of one partition of {@code __groups} to its log, for one leader
 * epoch. It lets them decide in turn, appends their records, and sends their answers once these
 * records are committed (G6).
 *
 * <p>A decision waits until the leader's log has taken the one before, but not until that is
 * committed. So the state in memory runs ahead of the high watermark, and many decisions share one
 * round trip to the followers. That is safe because their answers wait in the {@link
 * CoordinatorOutbox}. If the leadership ends, the state is dropped together with these answers.
 *
 * <p>The loop repairs nothing. If a task throws, or the log may differ from the state, the loop
 * ends, and a new one begins by reading the log.
 *
 * <p>Belongs to the coordinators' thread, except for {@link #run} and {@link #partition}.
 */
public final class CoordinatorLoop {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLoop.class);

    /** Time for a write, after which the coordinator starts again. */
    private static final Duration APPEND_TIMEOUT = Duration.ofMinutes(1);

    /** A state machine that stores its records in the loop's log: the groups, or the queues. */
    public interface Part {
        /** Called before the events that have arrived together are decided. */
        default void beforeTurn() {}

        /** Makes one decision, which may {@link #append} once. Returns false if none is due. */
        boolean decideNext();

        /** Fails all that waits, because the loop has ended. */
        void onEnd(LogFailure why);
    }

    private final PartitionLeader leader;
    private final CoordinatorEnvironment environment;
    private final CoordinatorTime time;
    private final CoordinatorOutbox outbox = new CoordinatorOutbox();
    private ListenerRegistration progress = () -> {};

    /** Whether a task that reads the high watermark is queued. One task serves many changes. */
    private final AtomicBoolean progressQueued = new AtomicBoolean();

    /** The next part to decide is first. It then goes last, so that none starves the other. */
    private final Deque<Part> parts = new ArrayDeque<>();

    /**
     * End of the records that the parts have read or written, which may be above the high
     * watermark.
     *
     * <p>Invariant: it never decreases. Each append names it as the offset that it expects, so the
     * log refuses the append if it has a record that the parts do not know.
     */
    private long endOffset;

    /** Whether a {@link #turn} is queued. Events that arrive before it are decided together. */
    private boolean turnQueued;

    /**
     * Whether an append is in progress on another thread.
     *
     * <p>Invariant: at most one append is in progress, and no part decides meanwhile. The next
     * decision must know whether the log has taken this one.
     */
    private boolean writing;

    /** Whether the present append was already in progress at the last {@link #takeStall}. */
    private boolean writingSinceTick;

    /**
     * Why the loop has ended, or empty while it runs.
     *
     * <p>Invariant: it is set once, and no part decides afterwards.
     */
    private Optional<LogFailure> ended = Optional.empty();

    /**
     * @param endOffset end of the log from which the parts were read
     */
    CoordinatorLoop(PartitionLeader leader, long endOffset, CoordinatorEnvironment environment) {
        this.leader = leader;
        this.endOffset = endOffset;
        this.environment = environment;
        this.time = environment.time().fork();
    }

    /** Begins to follow the high watermark. Called once. */
    void start(List<Part> all) {
        parts.addAll(all);
        progress = leader.subscribe(this::onProgressSoon);
        onProgress(); // the leadership may have ended before
    }

    public TopicPartition partition() {
        return leader.partition();
    }

    public int leaderEpoch() {
        return leader.leaderEpoch();
    }

    CoordinatorTime time() {
        return time;
    }

    /**
     * Returns a new clock in milliseconds, which stands still while the thread is delayed (G13).
     * Reading it does not affect the clock of the groups.
     */
    public LongSupplier newTime() {
        return environment.time().fork()::ms;
    }

    public Optional<LogFailure> ended() {
        return ended;
    }

    // Decisions

    /** Runs a task on the coordinators' thread. If it throws, the coordinator starts again. */
    public void run(Runnable task) {
        environment.run(() -> runHere(task));
    }

    /** Does the same as {@link #run}, at once. */
    void runHere(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("the coordinator {} failed and starts again", partition(), e);
            end(startsAgain());
        }
    }

    /** Lets the parts decide, after all events that have arrived by now. */
    public void turnSoon() {
        if (!turnQueued) {
            turnQueued = true;
            run(this::turn);
        }
    }

    private void turn() {
        parts.forEach(Part::beforeTurn);
        turnQueued = false;
        decide();
    }

    /** Lets the parts decide in turn, until one appends or none has anything left to decide. */
    private void decide() {
        int idle = 0;
        while (idle < parts.size() && !writing && ended.isEmpty()) {
            Part next = parts.remove();
            parts.add(next);
            idle = next.decideNext() ? 0 : idle + 1;
        }
    }

    /** Returns whether one and the same append has been in progress since the last call. */
    boolean takeStall() {
        boolean isStalled = writing && writingSinceTick;
        writingSinceTick = writing;
        return isStalled;
    }

    // The log

    /**
     * Appends the records of a decision. No part decides until {@code onWritten} has been called.
     *
     * @param onWritten receives why the log has refused all records, or empty if it has taken them
     */
    public void append(List<ProducedBatch> batches, Consumer<Optional<LogFailure>> onWritten) {
        check(!writing, "the coordinator %s appends during an append", partition());
        writing = true;
        writingSinceTick = false;
        CompletableFuture<AppendTicket> ticket =
                leader.submit(
                        batches, OptionalLong.of(endOffset), Acks.ALL, APPEND_TIMEOUT, () -> true);
        var _ =
                ticket.whenCompleteAsync(
                        (none, thrown) -> runHere(() -> onAppendDone(ticket, onWritten)),
                        environment::run);
    }

    private void onAppendDone(
            CompletableFuture<AppendTicket> ticket, Consumer<Optional<LogFailure>> onWritten) {
        writing = false;
        onWritten.accept(ended.isPresent() ? ended : appended(ticket.join()));
        decide();
    }

    /** Notes the new end of the log. Returns why it has refused the records, if it has. */
    private Optional<LogFailure> appended(AppendTicket ticket) {
        if (ticket instanceof AppendTicket.Refused refusal) {
            LOG.debug("the log {} refuses records: {}", partition(), refusal.failure().summary());
            // Usually nothing was written, and the part discards its decision. In these three cases
            // the log has, or may get, records that the parts lack, so it must be read again.
            if (refusal.batch() > 0
                    || refusal.failure().error() == LogError.OFFSET_MISMATCH
                    || refusal.failure().error() == LogError.NOT_COMMITTED_IN_TIME) {
                LOG.error(
                        "the log {} may differ from the state of its coordinator, which starts again: {}",
                        partition(),
                        refusal.failure().summary());
                end(startsAgain());
            }
            return Optional.of(refusal.failure());
        }
        List<AppendResult> results = ((AppendTicket.Accepted) ticket).results();
        long newEndOffset = ((AppendResult.Appended) results.getLast()).endOffset();
        check(endOffset <= newEndOffset, "the log end fell from %d to %d", endOffset, newEndOffset);
        endOffset = newEndOffset;
        return Optional.empty();
    }

    private LogFailure startsAgain() {
        return LogFailure.of(
                LogError.RECONNECT, "the coordinator %s starts again".formatted(partition()));
    }

    // Answers

    /**
     * Sends an answer once all records so far are committed. Calls {@code otherwise} if that takes
     * too long.
     */
    public void answer(Runnable send, Consumer<LogFailure> otherwise) {
        answerLater(time.ms(), send, otherwise);
        sendCommitted();
    }

    /** Does the same as {@link #answer}, but leaves the sending to {@link #sendCommitted}. */
    void answerLater(long nowMs, Runnable send, Consumer<LogFailure> otherwise) {
        outbox.add(endOffset, nowMs, send, otherwise);
    }

    /** Queues a message until all records so far are committed, however long that takes. */
    void sendLater(Runnable send) {
        outbox.add(endOffset, send);
    }

    /** Frees reserved memory once all earlier messages have left. */
    void endLater(GroupMemory.Lease lease) {
        outbox.add(endOffset, lease);
    }

    /** Sends the answers and messages that the high watermark allows. */
    void sendCommitted() {
        leader.highWatermark().ifPresent(outbox::committed);
    }

    /** Fails the answers that have waited for too long. */
    void expire(long nowMs) {
        outbox.expire(nowMs);
    }

    private void onProgressSoon() {
        if (progressQueued.compareAndSet(false, true)) {
            run(() -> {
                progressQueued.set(false);
                onProgress();
            });
        }
    }

    private void onProgress() {
        if (ended.isEmpty() && leader.ended().isPresent()) {
            end(leader.ended().get());
        } else {
            sendCommitted();
        }
    }

    private void end(LogFailure why) {
        if (ended.isEmpty()) {
            ended = Optional.of(why);
            progress.close();
            outbox.end(why);
            parts.forEach(part -> part.onEnd(why));
        }
    }
}
