// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static io.taffrail.broker.replication.MaintenanceQueue.AGAIN;
import static io.taffrail.broker.replication.MaintenanceQueue.WHEN_WOKEN;

import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs of a broker, one at a time because each pass needs much memory. Also frees what
 * a trim has deleted inside a segment. It has a thread of its own, so that no other maintenance
 * waits for it. Any thread may read its figures.
 */
public final class ReplicaCompaction implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCompaction.class);
    private static final int MEMORY_BYTES = 64 << 20;
    private static final Duration STALLED = Duration.ofMinutes(1);

    /**
     * A log that fails pauses so many times as long as its attempt took, to leave the thread to
     * others.
     */
    private static final int PAUSE_FACTOR = 4;

    /** Log whose last compaction failed, with the reason and what the operator can do. */
    public record Failure(TopicPartition partition, String reason, String remedy) {}

    private record Failed(Failure failure, long retryAtNanos) {}

    private record Running(TopicPartition partition, LogCompactor compactor) {}

    private final ReplicaSupervisor replicas;
    private final MaintenanceQueue<LocalReplica> queue;
    private final Clock clock;
    private final RetentionClock retentionClock;
    private final Executor thread;
    private final ScheduledFuture<?> task;
    private final Map<PartitionLog, Failed> failed = new ConcurrentHashMap<>();
    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong bytesWritten = new AtomicLong();
    private volatile Optional<Running> running = Optional.empty();
    private volatile boolean closed;

    /** Starts to look for work at each {@code interval}, on an executor with one thread. */
    public ReplicaCompaction(
            ReplicaSupervisor replicas,
            RetentionClock retentionClock,
            Duration interval,
            ScheduledExecutorService thread) {
        this.replicas = replicas;
        this.queue = replicas.queues().compaction;
        this.clock = replicas.logs().clock();
        this.retentionClock = retentionClock;
        this.thread = thread;
        this.task =
                thread.scheduleWithFixedDelay(
                        this::compactDue,
                        interval.toMillis(),
                        interval.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    /** Returns the logs that cannot be compacted at present, ordered by name. */
    public List<Failure> failures() {
        Stream<Failure> known =
                failed.entrySet().stream()
                        .filter(each -> !each.getKey().isClosed())
                        .map(each -> each.getValue().failure);
        return Stream.concat(stalled().stream(), known)
                .sorted(Comparator.comparing(each -> each.partition.toString()))
                .toList();
    }

    private Optional<Failure> stalled() {
        return running.filter(run -> run.compactor.sinceProgress().compareTo(STALLED) > 0)
                .map(run ->
                        new Failure(
                                run.partition,
                                "it has waited for the disk for over a minute, and all other logs wait behind it",
                                "Check that disk"));
    }

    public long bytesRead() {
        return bytesRead.get();
    }

    public long bytesWritten() {
        return bytesWritten.get();
    }

    /** Returns the size of the closed segments that wait for their first pass. */
    public long backlogBytes() {
        return replicas.openLogs().stream()
                .filter(ReplicaCompaction::isCompacted)
                .mapToLong(log -> log.compactionNeed().backlogBytes())
                .sum();
    }

    private static boolean isCompacted(PartitionLog log) {
        return log.config().compact() && !log.isClosed();
    }

    private void compactDue() {
        failed.keySet().removeIf(PartitionLog::isClosed);
        queue.advanceTo(clock.wallMs());
        queue.pass(
                replica -> replica.log().map(log -> visitAndAsk(replica, log)).orElse(WHEN_WOKEN));
    }

    /**
     * Compacts without removing a tombstone that a group may need. A leader then asks which those
     * are, and removes the others in a second visit (H1).
     */
    private long visitAndAsk(LocalReplica replica, PartitionLog log) {
        long nextMs = visit(replica, log, log.tombstoneHorizon());
        if (closed || !isCompacted(log) || replica.leader().isEmpty()) {
            return nextMs;
        }
        long expiredEnd = new LogCompactor(log, MEMORY_BYTES).expiredTombstoneEnd(retentionClock);
        long horizon = log.tombstoneHorizon();
        if (expiredEnd == 0 && (horizon == 0 || replica.areGroupsChecked())) {
            return nextMs;
        }
        var _ =
                replicas.holds()
                        .ofGroups(log, expiredEnd, horizon, log.config().deleteRetention())
                        .thenAcceptAsync(groups -> onAnswer(replica, log, groups), thread);
        return AGAIN;
    }

    private void onAnswer(LocalReplica replica, PartitionLog log, RetentionHolds.OfGroups groups) {
        if (groups.isChecked()) {
            replica.onGroupsChecked();
        }
        if (groups.heldOffset() > 0) {
            var _ = visit(replica, log, groups.heldOffset());
        }
    }

    /** Visits a log, of whose tombstones a leader keeps those from {@code heldOffset} on. */
    private long visit(LocalReplica replica, PartitionLog log, long heldOffset) {
        if (closed || log.isClosed()) {
            return WHEN_WOKEN;
        }
        long startNanos = clock.nanoTime();
        Failed last = failed.get(log);
        if (ReplicaMaintenance.awaitsRepair(log)
                || (last != null && startNanos - last.retryAtNanos < 0)) {
            return AGAIN;
        }
        boolean isFreed;
        try {
            isFreed = work(replica, log, heldOffset);
        } catch (IOException | RuntimeException | Error e) {
            long nowNanos = clock.nanoTime();
            noteFailure(log, e, nowNanos + PAUSE_FACTOR * (nowNanos - startNanos));
            return AGAIN;
        }
        if (failed.remove(log) != null) {
            LOG.info("{}: compaction works again", log.partition());
        }
        if (!isFreed) {
            return AGAIN;
        }
        if (!isCompacted(log)) {
            return WHEN_WOKEN;
        }
        return log.compactionNeed().mayComeEarly() ? AGAIN : log.compactionNeed().idleUntilMs();
    }

    /** Returns false if trimmed records must wait for a later visit. */
    private boolean work(LocalReplica replica, PartitionLog log, long heldOffset)
            throws IOException {
        LogCompactor compactor = new LogCompactor(log, MEMORY_BYTES);
        running = Optional.of(new Running(log.partition(), compactor));
        try {
            if (isCompacted(log)) {
                compact(replica, compactor, log, heldOffset);
            }
            // A tier uploads whole segments, and its local retention frees them.
            return replica.tier().isPresent() || freeTrimmedSpace(replica, compactor);
        } catch (DamagedEntryException e) {
            log.scrub(e.expectedOffset(), 0); // confirms and reports the damage
            throw e;
        } finally {
            running = Optional.empty();
        }
    }

    private static boolean freeTrimmedSpace(LocalReplica replica, LogCompactor compactor)
            throws IOException {
        try {
            return compactor.freeTrimmedSpace();
        } catch (DiskFullException e) {
            if (replica.follower().filter(FollowerReplica::isUnfinishedMove).isEmpty()) {
                throw e;
            }
            // The usual advice, to trim further, would delete records for the sake of a copy.
            throw new DiskFullException(
                    "an unfinished copy holds trimmed records, and has no room to shrink. Cancel its move with 'taffrail cluster reassign --cancel', and start it again",
                    e);
        }
    }

    private void compact(
            LocalReplica replica, LogCompactor compactor, PartitionLog log, long heldOffset)
            throws IOException {
        if (replica.takeGainedReplica()) {
            compactor.restartTombstoneAges();
        }
        // A follower removes what its leader has, and stays with that if it becomes the leader
        // meanwhile.
        long keptFrom =
                Math.max(
                        heldOffset,
                        replica.follower().map(FollowerReplica::tombstoneHorizon).orElse(0L));
        LogCompactor.Result result =
                compactor.run(
                        retentionClock,
                        () -> replica.hasGainedReplica() ? 0 : tombstoneEnd(replica, log),
                        keptFrom);
        bytesRead.addAndGet(result.bytesRead());
        bytesWritten.addAndGet(result.bytesWritten());
    }

    private void noteFailure(PartitionLog log, Throwable cause, long retryAtNanos) {
        if (log.isClosed()) {
            return;
        }
        boolean isExpected = cause instanceof IOException;
        Failure failure =
                new Failure(
                        log.partition(),
                        isExpected ? cause.getMessage() : cause.toString(),
                        remedyFor(cause));
        Failed before = failed.put(log, new Failed(failure, retryAtNanos));
        if (before != null && before.failure.remedy.equals(failure.remedy)) {
            return;
        }
        if (isExpected) {
            LOG.warn(
                    "{}: compaction failed, and will be repeated: {}. {}",
                    log.partition(),
                    failure.reason,
                    failure.remedy);
        } else {
            LOG.error(
                    "{}: compaction failed, and will be repeated. {}",
                    log.partition(),
                    failure.remedy,
                    cause);
        }
    }

    private static String remedyFor(Throwable cause) {
        if (cause instanceof DiskFullException) {
            return "Free some space on that disk, or move replicas away. With a lower segment.bytes, later copies are smaller";
        }
        if (cause instanceof DamagedEntryException) {
            return "Compaction continues after the replica's repair";
        }
        return cause instanceof OutOfMemoryError
                ? "Give the node more memory"
                : "Check that disk and the node's log";
    }

    /**
     * Returns the offset below which tombstones age and may be deleted, because every replica has
     * compacted past them. The leader knows it, and followers wait until the leader has deleted
     * them (P22).
     */
    static long tombstoneEnd(LocalReplica replica, PartitionLog log) {
        return replica.leader()
                .map(LeaderReplica::compactedEverywhere)
                .or(() -> replica.follower().map(FollowerReplica::tombstoneHorizon))
                .orElse(log.tombstoneHorizon());
    }

    @Override
    public void close() {
        closed = true;
        task.cancel(false);
    }
}
