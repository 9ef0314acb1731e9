// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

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
 * Loop of one partition of {@code __groups}, in one leader epoch. Lets groups and queues decide in
 * turn, appends their records, and sends their answers once these are committed (G6). The next
 * decision waits only for the write.
 *
 * <p>Belongs to the coordinators' thread, except for {@link #run} and {@link #partition}.
 */
public final class CoordinatorLoop {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLoop.class);

    /** Time for a write, after which the coordinator starts again. */
    private static final Duration APPEND_TIMEOUT = Duration.ofMinutes(1);

    /** State that the loop's log keeps. */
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
    private final AtomicBoolean progressQueued = new AtomicBoolean();
    private final CoordinatorOutbox outbox = new CoordinatorOutbox();
    private final Deque<Part> parts = new ArrayDeque<>(); // the next to decide is first
    private ListenerRegistration progress = () -> {};
    private long endOffset;
    private boolean turnQueued;
    private boolean writing; // on another thread
    private boolean writingSinceTick;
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
     * Returns milliseconds that stand still while the thread is delayed, independently of those of
     * groups.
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

    private void decide() {
        int idle = 0;
        while (idle < parts.size() && !writing && ended.isEmpty()) {
            Part next = parts.remove();
            parts.add(next);
            idle = next.decideNext() ? 0 : idle + 1;
        }
    }

    /** Returns whether one write has lasted since the last call. */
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
        writing = true;
        writingSinceTick = false;
        CompletableFuture<AppendTicket> ticket =
                leader.submit(
                        batches, OptionalLong.of(endOffset), Acks.ALL, APPEND_TIMEOUT, () -> true);
        var _ =
                ticket.whenCompleteAsync(
                        (none, thrown) ->
                                runHere(() -> {
                                    writing = false;
                                    onWritten.accept(ended.or(() -> appended(ticket.join())));
                                    decide();
                                }),
                        environment::run);
    }

    /** Notes the new end of the log. Returns why it has refused the records, if it has. */
    private Optional<LogFailure> appended(AppendTicket ticket) {
        if (ticket instanceof AppendTicket.Refused refusal) {
            LOG.debug("the log {} refuses records: {}", partition(), refusal.failure().summary());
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
        endOffset = ((AppendResult.Appended) results.get(results.size() - 1)).endOffset();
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

    /** Does the same for a message that is never late. */
    void sendLater(Runnable send) {
        outbox.add(endOffset, send);
    }

    /** Ends a lease once all earlier messages have left. */
    void endLater(GroupMemory.Lease lease) {
        outbox.add(endOffset, lease);
    }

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
