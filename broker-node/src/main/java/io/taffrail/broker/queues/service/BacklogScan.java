// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.coordinator.CoordinatorLoop;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.QueueRead;
import io.taffrail.broker.queues.decide.QueueStatistics;
import io.taffrail.broker.queues.decide.TaskQueue;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Reads ahead of the cursors of a coordinator's queues, during one {@link QueueSurvey}, to count
 * their unread records (Q15). Subtracting offsets would not do, because transaction markers and
 * aborted records take offsets too. The reads run one at a time, and the next survey continues
 * where their limits stop them. Belongs to the coordinators' thread.
 */
final class BacklogScan {
    private static final int MAX_READS = 64;
    private static final int READ_BYTES = 256 << 10;
    private static final Duration AT_MOST = Duration.ofSeconds(1);
    private static final TaskReader.Answer LATE =
            TaskReader.failed(LogFailure.of(LogError.LEADER_UNKNOWN, "the survey is over"));

    private record Target(TaskQueue queue, PartitionId partition, long stableEnd) {}

    private final CoordinatorLoop loop;
    private final QueueEnvironment environment;
    private final Deque<Target> targets = new ArrayDeque<>();
    private final long endNanos;
    private int reads;

    BacklogScan(CoordinatorLoop loop, QueueEnvironment environment) {
        this.loop = loop;
        this.environment = environment;
        this.endNanos = environment.clock().nanoTime() + AT_MOST.toNanos();
    }

    /**
     * Adds a partition. Those whose cursors move come last, because they have new records at every
     * survey.
     */
    void add(TaskQueue queue, QueueStatistics.Partition partition, long stableEnd) {
        Target target = new Target(queue, partition.id(), stableEnd);
        if (queue.hasWorkers() && partition.cursor().limit().isEmpty()) {
            targets.addLast(target);
        } else {
            targets.addFirst(target);
        }
    }

    /** Reads, and calls {@code then} unless the coordinator ends before. */
    void run(Runnable then) {
        long leftNanos = endNanos - environment.clock().nanoTime();
        while (!targets.isEmpty()
                && reads < MAX_READS
                && leftNanos > 0
                && environment.transit().hasRoomForRead()) {
            Target target = targets.remove();
            Optional<QueueRead> read =
                    target.queue
                            .nextCensusRead(target.partition, target.stableEnd)
                            .filter(this::isLocal);
            if (read.isPresent()) {
                begin(target, read.get(), Duration.ofNanos(leftNanos), then);
                return;
            }
        }
        then.run();
    }

    /** Returns whether a read needs no download from the object store (S10). */
    private boolean isLocal(QueueRead read) {
        PartitionId id = read.partition();
        return read.from().offset()
                >= environment
                        .cluster()
                        .image()
                        .tiers()
                        .stateOf(id.topicId(), id.partition())
                        .localStartOffset();
    }

    private void begin(Target target, QueueRead read, Duration atMost, Runnable then) {
        reads++;
        environment.transit().addRead(READ_BYTES);
        var _ =
                new TimeLimit(environment.timer(), atMost)
                        .orElse(
                                environment
                                        .reader()
                                        .read(target.queue.settings(), read, READ_BYTES, false),
                                LATE)
                        .thenAccept(answer ->
                                loop.run(() -> onRead(target, read, answer.result(), then)));
    }

    private void onRead(Target target, QueueRead read, QueueRead.Result result, Runnable then) {
        environment.transit().addRead(-READ_BYTES);
        if (loop.ended().isEmpty()) {
            if (target.queue.onCensusRead(read, result)) {
                targets.addFirst(target);
            }
            run(then);
        }
    }
}
