// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.broker.backups.take.BackupEnvironment;
import io.taffrail.broker.backups.take.BackupFailedException;
import io.taffrail.broker.replication.api.ReplicaBackups;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.Backoff;
import io.taffrail.model.Futures;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.store.StoreException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link LogRestore} for each restored replica of this broker, with a limit on concurrent
 * downloads and their memory, and retries those that fail (B13). Each replica reads the object
 * store itself, so it does not matter which one leads. Belongs to the timer's thread, but any
 * thread may ask it to fill a log or for the failures.
 */
public final class LogRestoreScheduler implements ReplicaBackups.Filler {
    private static final Logger LOG = LoggerFactory.getLogger(LogRestoreScheduler.class);
    private static final int LANES = 16;
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(100), Duration.ofSeconds(5));

    /** Failures in a row from which operators hear of an outage. They take about 6 s. */
    private static final int REPORTED_FAILURES = 7;

    /** Lasting failure of a fill. */
    public record Failure(TopicPartition partition, String message, boolean isDamage) {}

    private static final class Job {
        final PartitionLog log;
        final PendingRestoreRange range;
        final BooleanSupplier isWanted;
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        int failures;

        Job(PartitionLog log, PendingRestoreRange range, BooleanSupplier isWanted) {
            this.log = log;
            this.range = range;
            this.isWanted = isWanted;
        }
    }

    private final BackupEnvironment environment;
    private final TierEnvironment node;
    private final Deque<Job> ready = new ArrayDeque<>();
    private final Map<BackupPoint, CompletableFuture<Map<String, BackupTopic>>> indexes =
            new HashMap<>();
    private final Map<Job, Failure> failures = Collections.synchronizedMap(new LinkedHashMap<>());
    private int jobs;
    private int lanes;
    private long bytesInUse;
    private volatile boolean closed;

    public LogRestoreScheduler(BackupEnvironment environment) {
        this.environment = environment;
        this.node = environment.node();
    }

    @Override
    public CompletableFuture<Void> fill(
            PartitionLog log, PendingRestoreRange range, BooleanSupplier isWanted) {
        Job job = new Job(log, range, isWanted);
        node.timer()
                .execute(() -> {
                    jobs++;
                    admit(job);
                });
        return job.ended;
    }

    /** Lets a job wait for a lane, once the index of its point is here. */
    private void admit(Job job) {
        CompletableFuture<Map<String, BackupTopic>> index =
                indexes.compute(
                        job.range.source(),
                        (point, known) ->
                                known == null || known.isCompletedExceptionally()
                                        ? load(point)
                                        : known);
        var _ =
                index.whenComplete((topics, thrown) -> {
                    if (thrown != null) {
                        onFailed(job, thrown);
                    } else {
                        ready.add(job);
                        step();
                    }
                });
    }

    private CompletableFuture<Map<String, BackupTopic>> load(BackupPoint point) {
        return environment.retrying(
                node.downloaders(),
                () ->
                        environment.store().index(point).getTopicsList().stream()
                                .collect(Collectors.toMap(BackupTopic::getName, topic -> topic)));
    }

    private void step() {
        while (!ready.isEmpty() && lanes < LANES) {
            Job job = ready.getFirst();
            if (isOver(job)) {
                end(ready.removeFirst());
                continue;
            }
            TopicPartition partition = job.log.partition();
            LogRestore fill =
                    new LogRestore(
                            job.log,
                            job.range,
                            new RecoveryPointVerifier.Part(
                                    indexes.get(job.range.source())
                                            .join()
                                            .get(job.range.copyOf().orElse(partition.topic())),
                                    partition.partition()));
            int bytes = fill.nextBytes();
            if (lanes > 0 && bytesInUse + bytes > environment.memoryBytes()) {
                return;
            }
            run(ready.removeFirst(), fill, bytes);
        }
    }

    private boolean isOver(Job job) {
        return closed || !job.isWanted.getAsBoolean();
    }

    private void run(Job job, LogRestore fill, int bytes) {
        lanes++;
        bytesInUse += bytes;
        var _ =
                ParallelStoreRequests.call(
                                fill, each -> each.fetch(environment.tiers()), node.downloaders())
                        .thenCompose(fetched ->
                                ParallelStoreRequests.call(
                                        fetched,
                                        each -> !isOver(job) && fill.write(each),
                                        node.blocking()))
                        .whenCompleteAsync(
                                (isWhole, thrown) -> {
                                    lanes--;
                                    bytesInUse -= bytes;
                                    if (thrown != null) {
                                        onFailed(job, thrown);
                                    } else {
                                        onWritten(job, isWhole);
                                    }
                                    step();
                                },
                                node.timer());
    }

    private void onWritten(Job job, boolean isWhole) {
        job.failures = 0;
        failures.remove(job);
        if (isWhole) {
            // A failure of the disk ends the log, and reports itself.
            var _ =
                    job.log
                            .whenDurable(job.range.endOffset())
                            .whenCompleteAsync((durable, thrown) -> end(job), node.timer());
        } else {
            ready.addFirst(job); // so that partitions work one after another, not all at the end
        }
    }

    /** Tries again also after damage, because an operator may put the object back. */
    private void onFailed(Job job, Throwable thrown) {
        if (isOver(job)) {
            end(job);
            return;
        }
        boolean isDamage =
                Futures.causeOf(thrown) instanceof StoreException known && known.isOfObject();
        if (++job.failures >= REPORTED_FAILURES || isDamage) {
            Failure failure =
                    new Failure(
                            job.log.partition(), BackupFailedException.describe(thrown), isDamage);
            if (failures.put(job, failure) == null && (isDamage || failures.size() == 1)) {
                LOG.warn(
                        "{}: cannot fetch its restored records; trying again: {}",
                        failure.partition,
                        failure.message);
            }
        }
        environment.after(BACKOFF.after(job.failures), () -> admit(job));
    }

    private void end(Job job) {
        failures.remove(job);
        if (--jobs == 0) {
            indexes.clear();
        }
        job.ended.complete(null);
    }

    public List<Failure> failures() {
        synchronized (failures) {
            return failures.entrySet().stream()
                    .filter(each -> !isOver(each.getKey()))
                    .map(Map.Entry::getValue)
                    .toList();
        }
    }

    /** Begins no further append. */
    public void close() {
        closed = true;
    }
}
