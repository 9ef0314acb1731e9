// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.PartitionLeader.DeleteOutcome;
import io.taffrail.broker.stream.DiskQueue;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes of the log start of a partition that this broker leads. Only the leader moves it, and
 * answers once every replica that may be elected has the new log start (P16). Thread-safe; requests
 * are completed without any lock held.
 */
final class LogStartMoves {
    private static final Logger LOG = LoggerFactory.getLogger(LogStartMoves.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ReplicaEnvironment environment;
    private final PartitionLog log;
    private final LeaderEpoch epoch;
    private final LeaderProgress progress;
    private final Runnable onMoved;
    private final DiskQueue deletions = new DiskQueue(1);
    private final CommitWaiters waiting = new CommitWaiters(0); // until the log start is in sync

    /**
     * @param onMoved called after the log start moved
     */
    LogStartMoves(
            ReplicaEnvironment environment,
            PartitionLog log,
            LeaderEpoch epoch,
            LeaderProgress progress,
            Runnable onMoved) {
        this.environment = environment;
        this.log = log;
        this.epoch = epoch;
        this.progress = progress;
        this.onMoved = onMoved;
    }

    /** Implements {@link PartitionLeader#deleteRecords}. */
    CompletableFuture<DeleteOutcome> deleteRecords(OptionalLong beforeOffset) {
        return CompletableFuture.supplyAsync(
                        () -> delete(beforeOffset), deletions.on(environment.blocking()))
                .thenCompose(this::inSync);
    }

    private DeleteOutcome delete(OptionalLong beforeOffset) {
        long highWatermark = progress.marks().highWatermark();
        long stableOffset = log.visibility(highWatermark).endOffset();
        long before = beforeOffset.orElse(stableOffset);
        if (before < 0 || before > highWatermark) {
            return new DeleteOutcome.Refused(outOfRange(before, highWatermark));
        }
        if (before > Math.max(stableOffset, log.logStartOffset())) {
            return DeleteOutcome.inTransaction(before, log.logStartOffset(), stableOffset);
        }
        Optional<LogFailure> ended = epoch.ended();
        if (ended.isPresent()) {
            return new DeleteOutcome.Refused(ended.get());
        }
        try {
            log.advanceLogStart(before);
            moved();
            return new DeleteOutcome.Deleted(log.logStartOffset());
        } catch (IOException e) {
            LOG.warn("cannot delete the records of {} before {}", log.partition(), before, e);
            return new DeleteOutcome.Refused(FailedLog.of(log, e));
        }
    }

    private LogFailure outOfRange(long before, long highWatermark) {
        return LogFailure.of(
                        LogError.OFFSET_OUT_OF_RANGE,
                        "cannot delete before offset "
                                + before
                                + ": the log starts at "
                                + log.logStartOffset()
                                + ", the high watermark is "
                                + highWatermark)
                .with("log_start_offset", log.logStartOffset())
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
        waiting.end(why);
    }
}
