// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.replication.api.FailedLogErrors;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLeader.DeleteOutcome;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.broker.transport.stream.DiskQueue;
import io.taffrail.logstore.LogPin;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves DeleteRecords for a partition that this broker leads, and notifies readers and followers
 * when the log start offset moves. Only the leader moves it, and answers once every replica that
 * may be elected has the new offset (P16). Otherwise a new leader could bring the deleted records
 * back. Thread-safe; requests are completed without any lock held.
 */
final class LogStartMoves {
    private static final Logger LOG = LoggerFactory.getLogger(LogStartMoves.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ReplicaEnvironment environment;
    private final PartitionLog log;
    private final LeaderEpoch epoch;
    private final LeaderProgress progress;
    private final Supplier<Optional<ReplicaTier>> tier;
    private final LongSupplier logStart;
    private final Runnable onMoved;
    private final DiskQueue deletions = new DiskQueue(1);
    private final CommitWaiters waiting = new CommitWaiters(0); // until the log start is in sync
    private final CommitWaiters uncommitted =
            new CommitWaiters(0); // until the metadata has it (S5)

    private final CommitWaiters pinned = new CommitWaiters(0); // until a backup has the log (B5)
    private final AtomicLong tickets = new AtomicLong(); // of those waiters

    /**
     * @param logStart returns the log start, which is below the local one in a tiered topic
     * @param onMoved called after the log start moved
     */
    LogStartMoves(
            ReplicaEnvironment environment,
            PartitionLog log,
            LeaderEpoch epoch,
            LeaderProgress progress,
            Supplier<Optional<ReplicaTier>> tier,
            LongSupplier logStart,
            Runnable onMoved) {
        this.environment = environment;
        this.log = log;
        this.epoch = epoch;
        this.progress = progress;
        this.tier = tier;
        this.logStart = logStart;
        this.onMoved = onMoved;
    }

    /** Implements {@link PartitionLeader#deleteRecords}. */
    CompletableFuture<DeleteOutcome> deleteRecords(OptionalLong beforeOffset) {
        long highWatermark = progress.marks().highWatermark();
        long stableOffset = log.visibility(highWatermark).endOffset();
        long before = beforeOffset.orElse(stableOffset);
        Optional<DeleteOutcome> refusal = refusal(before, stableOffset, highWatermark);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(refusal.get());
        }
        return afterBackup(before)
                .thenCompose(late ->
                        late.isPresent()
                                ? CompletableFuture.completedFuture(late)
                                : inMetadata(before))
                .thenApplyAsync(
                        late ->
                                late.or(epoch::ended)
                                        .<DeleteOutcome>map(DeleteOutcome.Refused::new)
                                        .orElseGet(() -> delete(before)),
                        deletions.on(environment.blocking()))
                .thenCompose(this::inSync);
    }

    private Optional<DeleteOutcome> refusal(long before, long stableOffset, long highWatermark) {
        if (before < 0 || before > highWatermark) {
            return Optional.of(new DeleteOutcome.Refused(outOfRange(before, highWatermark)));
        }
        if (before > Math.max(stableOffset, log.logStartOffset())) {
            return Optional.of(
                    DeleteOutcome.inTransaction(before, logStart.getAsLong(), stableOffset));
        }
        return epoch.ended().map(DeleteOutcome.Refused::new);
    }

    /** Completes when no backup needs the records. Its groups may not have read them yet (B5). */
    private CompletableFuture<Optional<LogFailure>> afterBackup(long offset) {
        return LogPin.isPlacedOn(log) && offset > logStart.getAsLong()
                ? pinned.await(
                        tickets.incrementAndGet(),
                        environment.clock().nanoTime() + TIMEOUT.toNanos())
                : CompletableFuture.completedFuture(Optional.empty());
    }

    /** Completes when the controllers have the log start of a tiered partition. Needs no store. */
    private CompletableFuture<Optional<LogFailure>> inMetadata(long offset) {
        Optional<ReplicaTier> tiered =
                tier.get().filter(found -> found.state().logStartOffset() < offset);
        if (tiered.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletableFuture<Optional<LogFailure>> committed =
                uncommitted.await(offset, environment.clock().nanoTime() + TIMEOUT.toNanos());
        tiered.get().leadership().ifPresent(leadership -> leadership.requestLogStart(offset));
        return committed;
    }

    private DeleteOutcome delete(long before) {
        try {
            log.advanceLogStart(before);
            moved();
            return new DeleteOutcome.Deleted(logStart.getAsLong());
        } catch (IOException e) {
            LOG.warn("cannot delete the records of {} before {}", log.partition(), before, e);
            return new DeleteOutcome.Refused(FailedLogErrors.of(log, e));
        }
    }

    private LogFailure outOfRange(long before, long highWatermark) {
        return LogFailure.of(
                        LogError.OFFSET_OUT_OF_RANGE,
                        "cannot delete before offset "
                                + before
                                + ": the log starts at "
                                + logStart.getAsLong()
                                + ", the high watermark is "
                                + highWatermark)
                .with("log_start_offset", logStart.getAsLong())
                .with("high_watermark", highWatermark);
    }

    /**
     * Waits until every replica that may be elected has the log start durably. Otherwise a new
     * leader could bring the deleted records back.
     */
    private CompletableFuture<DeleteOutcome> inSync(DeleteOutcome outcome) {
        if (!(outcome instanceof DeleteOutcome.Deleted deleted)) {
            return CompletableFuture.completedFuture(outcome);
        }
        CompletableFuture<Optional<LogFailure>> everywhere =
                waiting.await(
                        deleted.logStartOffset(),
                        environment.clock().nanoTime() + TIMEOUT.toNanos());
        review();
        return everywhere.thenApply(
                late -> late.<DeleteOutcome>map(DeleteOutcome.Refused::new).orElse(deleted));
    }

    /** Notifies readers and followers that the log start moved (P16). */
    void moved() {
        tier.get().ifPresent(tiered -> uncommitted.reached(tiered.state().logStartOffset()));
        onMoved.run();
        review();
    }

    /**
     * Completes requests if the log start is in sync. Called when the members changed, or what they
     * acknowledged.
     */
    void review() {
        long start = log.logStartOffset();
        if (waiting.size() > 0 && progress.is(state -> state.isLogStartInSync(start))) {
            waiting.reached(start);
        }
    }

    /** Fails the requests whose deadline has passed with NOT_COMMITTED_IN_TIME. */
    void expire(long now) {
        if (pinned.size() > 0) {
            long last = tickets.get();
            if (!LogPin.isPlacedOn(log)) {
                pinned.reached(last);
            }
            pinned.expire(
                    now,
                    LogFailure.of(
                            LogError.NOT_COMMITTED_IN_TIME,
                            "a backup is copying "
                                    + log.partition()
                                    + ", so no record was deleted: try again"));
        }
        if (uncommitted.size() > 0) {
            uncommitted.expire(
                    now,
                    LogFailure.of(
                            LogError.NOT_COMMITTED_IN_TIME,
                            "the controllers have not confirmed the new log start of "
                                    + log.partition()
                                    + ": try again"));
        }
        if (waiting.size() == 0) {
            return;
        }
        waiting.expire(
                now,
                LogFailure.of(
                        LogError.NOT_COMMITTED_IN_TIME,
                        "the log start of "
                                + log.partition()
                                + " was moved, but some in-sync replicas lack it: try again"));
    }

    /** Fails all waiting requests, because the epoch is over. */
    void end(LogFailure why) {
        pinned.end(why);
        uncommitted.end(why);
        waiting.end(why);
    }
}
