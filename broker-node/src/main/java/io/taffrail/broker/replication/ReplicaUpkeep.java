// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.logstore.segment.DamagedEntryException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Regular maintenance of the logs: retention, compaction, checkpoints, and timeouts of waiting
 * requests. Quick tasks run on the timer's thread, and all others on the worker's. High watermarks
 * are stored on a third thread, so that this happens every second even during a long compaction.
 */
public final class ReplicaUpkeep implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaUpkeep.class);
    private static final Duration LEADERS_INTERVAL = Duration.ofMillis(100);
    private static final Duration SLOW_IO_THRESHOLD = Duration.ofSeconds(5); // P10

    /**
     * Time between two writes of the high watermarks. After a crash a replica deletes nothing below
     * the stored value (I6). Records that were committed later are not protected.
     */
    private static final Duration HIGH_WATERMARK_INTERVAL = Duration.ofSeconds(1);

    private static final Duration IDLE_SLICE = Duration.ofMinutes(1);
    private static final int COMPACTION_MAP_BYTES = 64 << 20;

    /**
     * Times between two runs of each task.
     *
     * @param retention deletes by age and size, and rolls segments by age
     * @param compaction compacts each log with cleanup.policy=compact
     * @param checkpoint writes recovery points, and continues repairs
     */
    public record Intervals(Duration retention, Duration compaction, Duration checkpoint) {}

    /** Task for one log. */
    private interface Pass {
        void run(LocalReplica replica, PartitionLog log) throws IOException;
    }

    private final Replicas replicas;
    private final RetentionClock retentionClock;
    private final List<ScheduledFuture<?>> tasks;
    private volatile Runnable afterLeaders = () -> {};

    // Replicas that a thread works on. While it hangs, the thread that replaces it skips them.
    private final Set<LocalReplica> inNotes = ConcurrentHashMap.newKeySet();
    private final Set<LocalReplica> inWork = ConcurrentHashMap.newKeySet();

    /**
     * Starts the tasks.
     *
     * @param timer executor for quick tasks
     * @param notes executor with one thread, for high watermarks
     * @param worker executor with one thread, for tasks that read and write the disk
     */
    public ReplicaUpkeep(
            Replicas replicas,
            RetentionClock retentionClock,
            Intervals intervals,
            ScheduledExecutorService timer,
            ScheduledExecutorService notes,
            ScheduledExecutorService worker) {
        this.replicas = replicas;
        this.retentionClock = retentionClock;
        this.tasks =
                List.of(
                        every(LEADERS_INTERVAL, timer, this::tickLeaders),
                        every(Duration.ofSeconds(1), timer, this::lookForTrouble),
                        every(
                                HIGH_WATERMARK_INTERVAL,
                                notes,
                                detached(notes, inNotes, ReplicaUpkeep::note)),
                        every(
                                intervals.retention(),
                                worker,
                                detached(worker, inWork, this::retain)),
                        // Not detached, because each compaction needs much memory.
                        every(intervals.compaction(), worker, () -> forEach(inWork, this::compact)),
                        every(intervals.checkpoint(), worker, () -> queueCheckpoints(worker)));
    }

    private static ScheduledFuture<?> every(
            Duration interval, ScheduledExecutorService executor, Runnable task) {
        Runnable guarded =
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | Error e) {
                        // Catch everything: after an exception the executor would never run
                        // the task again.
                        LOG.error("maintenance of the logs failed, and will be repeated later", e);
                    }
                };
        return executor.scheduleWithFixedDelay(
                guarded, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Sets a quick task that runs after each tick of the leaders, when their open transactions are
     * known.
     */
    public void afterLeaders(Runnable task) {
        afterLeaders = task;
    }

    private void tickLeaders() {
        replicas.tickBusyLeaders();
        afterLeaders.run();
    }

    private void lookForTrouble() {
        replicas.all()
                .forEach(
                        replica ->
                                replica.log()
                                        .ifPresent(
                                                log -> {
                                                    log.reportSlowIo(SLOW_IO_THRESHOLD);
                                                }));
    }

    /** Only queues the work, so that it is repeated even if one log hangs. */
    private void queueCheckpoints(Executor worker) {
        detached(worker, inWork, (replica, log) -> log.checkpoint()).run();
        worker.execute(replicas::tendRepairs);
    }

    private static void note(LocalReplica replica, PartitionLog log) throws IOException {
        log.revokeIdleSlices(IDLE_SLICE); // waits for a read that hangs
        log.noteHighWatermark();
    }

    /** Returns a task that only queues a pass, so that it is repeated even if the pass hangs. */
    private Runnable detached(Executor executor, Set<LocalReplica> taken, Pass pass) {
        return () -> executor.execute(() -> forEach(taken, pass));
    }

    /** Returns whether a log was corrupt when it was opened, and still is. */
    static boolean awaitsRepair(PartitionLog log) {
        return log.recoveryReport().outcome() == RecoveryReport.Outcome.CORRUPT
                && !log.damage().isEmpty();
    }

    /** Runs a task for each log. A failure in one log does not affect the others. */
    private void forEach(Set<LocalReplica> taken, Pass pass) {
        for (LocalReplica replica : replicas.all()) {
            Optional<PartitionLog> log = replica.log();
            if (log.isPresent() && !awaitsRepair(log.get()) && taken.add(replica)) {
                try {
                    pass.run(replica, log.get());
                } catch (IOException e) {
                    LOG.debug("{}: maintenance of the log failed", replica.partition(), e);
                } catch (RuntimeException | Error e) {
                    LOG.error(
                            "{}: maintenance of the log failed, and will be repeated later",
                            replica.partition(),
                            e);
                } finally {
                    taken.remove(replica);
                }
            }
        }
    }

    /**
     * Rolls old segments, and deletes records if this broker leads. Only the leader moves the log
     * start (P16).
     */
    private void retain(LocalReplica replica, PartitionLog log) throws IOException {
        log.expireProducers(log.timeForExpiry(retentionClock, ProducerStates.EXPIRY));
        log.rollIfTooOld();
        long nowMs = retentionClock.nowMs(log.config().retentionAge().orElse(Duration.ZERO));
        if (replica.leader().isPresent()) {
            long before = log.logStartOffset();
            log.retain(nowMs);
            if (log.logStartOffset() > before) {
                LOG.info(
                        "{}: deleted old records. The log now starts at offset {}",
                        replica.partition(),
                        log.logStartOffset());
                replica.leader().ifPresent(LeaderReplica::onLogStartMoved);
            }
        }
    }

    private void compact(LocalReplica replica, PartitionLog log) throws IOException {
        if (log.config().compact()) {
            long nowMs = log.timeForExpiry(retentionClock, log.config().deleteRetention());
            try {
                LogCompactor.Result result =
                        new LogCompactor(log, COMPACTION_MAP_BYTES)
                                .run(nowMs, () -> tombstoneEnd(replica, log));
                LOG.debug("compacted {}: {}", replica.partition(), result);
            } catch (DamagedEntryException e) {
                log.scrub(e.expectedOffset(), 0); // confirms and reports the damage
                throw e;
            }
        }
    }

    /**
     * Returns the offset below which tombstones may be deleted, because every replica has compacted
     * past them. The leader knows it, and followers receive it from the leader (P22). The only
     * replica of a partition has no others to wait for.
     */
    static long tombstoneEnd(LocalReplica replica, PartitionLog log) {
        if (replica.entry().replicas().size() == 1) {
            return log.highWatermark();
        }
        return replica.leader()
                .map(LeaderReplica::compactedEverywhere)
                .or(() -> replica.follower().map(FollowerReplica::tombstoneHorizon))
                .orElse(log.tombstoneHorizon());
    }

    @Override
    public void close() {
        tasks.forEach(task -> task.cancel(false));
    }
}
