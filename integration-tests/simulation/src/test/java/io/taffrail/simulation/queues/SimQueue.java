// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.queues;

import io.taffrail.api.v1.DescribeQueueRequest;
import io.taffrail.api.v1.DescribeQueueResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.PutQueueRequest;
import io.taffrail.api.v1.PutQueueResponse;
import io.taffrail.api.v1.QueueDescription;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.QueueSettings;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.broker.node.ReservedTasks;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Work queue on the main topic, with its workers. */
public final class SimQueue implements SimWorkload {
    /** Name of the simulated group too, so that both use the same partition of {@code __groups}. */
    static final String NAME = SimOptions.GROUP;

    static final int MAX_ATTEMPTS = 4;

    private static final String DEAD_TOPIC = "failed";
    private static final int WORKERS = 3;
    private static final Duration AGAIN = Duration.ofMillis(300);

    private final SimCluster cluster;
    private final QueueOptions options;
    private final QueueInvariants invariants;
    private final List<SimWorker> workers = new ArrayList<>();
    private SimDoor door;
    private int started;
    private boolean made;
    private Optional<QueueDescription> finished = Optional.empty();
    private long nextDeadOffset;

    public SimQueue(SimCluster cluster, QueueOptions options) {
        this.cluster = cluster;
        this.options = options;
        this.invariants = new QueueInvariants(cluster, options.ordered());
    }

    /** Returns the queue of a cluster that has one. */
    static SimQueue of(SimCluster cluster) {
        return cluster.workload(SimQueue.class).orElseThrow();
    }

    @Override
    public void attach() {
        door = cluster.clients().door();
    }

    public QueueInvariants invariants() {
        return invariants;
    }

    /** Returns the running workers. The caller removes those that it ends. */
    List<SimWorker> workers() {
        return workers;
    }

    /** Creates the queue, and then starts its workers. */
    @Override
    public void start() {
        create();
        cluster.require("the queue is made", () -> made);
        for (int i = 0; i < WORKERS; i++) {
            startWorker();
        }
    }

    private void create() {
        QueueSettings settings =
                QueueSettings.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .setDeadTopic(DEAD_TOPIC)
                        .setOrdered(options.ordered())
                        .setMaxAttempts(MAX_ATTEMPTS)
                        .setBackoffMs(50)
                        .setTimeoutMs(4_000) // below the longest stall
                        .setMaxOpen(64) // so that cursors stop (Q8)
                        .build();
        PutQueueRequest request =
                PutQueueRequest.newBuilder()
                        .setQueue(NAME)
                        .setSettings(options.bug().received(settings))
                        .build();
        door.<PutQueueResponse>call(
                channel -> QueueServiceGrpc.newFutureStub(channel).putQueue(request),
                answer -> made = true,
                failure -> later(this::create));
    }

    void startWorker() {
        SimWorker worker = new SimWorker(cluster, invariants, options.bug(), "worker " + started++);
        workers.add(worker);
        worker.start();
    }

    private void later(Runnable step) {
        cluster.world().scheduler().after(AGAIN, step);
    }

    /** Checks a cluster whose faults and producers have ended. */
    @Override
    public void settle(BooleanSupplier enough) {
        if (cluster.brokers().stream()
                .flatMap(each -> each.broker().stream())
                .anyMatch(broker -> ReservedTasks.of(broker) > 0)) {
            invariants.reached(QueueEffect.RESERVED);
        }
        describeUntilFinished();
        cluster.settle("queue 4: all tasks end", () -> finished.isPresent(), enough);
        if (finished.isPresent()) {
            long end =
                    cluster.invariants()
                            .committedEnd(
                                    cluster.image()
                                            .topic(DEAD_TOPIC)
                                            .orElseThrow()
                                            .topic()
                                            .topicId(),
                                    0);
            readDeadLetters(end);
            cluster.settle("the dead letters are read", () -> nextDeadOffset >= end, enough);
            invariants.checkEnd(finished.get().getExpiredTotal());
        }
    }

    private void describeUntilFinished() {
        DescribeQueueRequest request = DescribeQueueRequest.newBuilder().setQueue(NAME).build();
        door.<DescribeQueueResponse>call(
                channel -> QueueServiceGrpc.newFutureStub(channel).describeQueue(request),
                answer -> {
                    finished = Optional.of(answer.getQueue()).filter(SimQueue::hasNoTask);
                    if (finished.isEmpty()) {
                        later(this::describeUntilFinished);
                    }
                },
                failure -> later(this::describeUntilFinished));
    }

    private static boolean hasNoTask(QueueDescription queue) {
        int open =
                queue.getWaitingCount()
                        + queue.getDelayedCount()
                        + queue.getHeldCount()
                        + queue.getDyingCount();
        return open == 0 && queue.hasUnreadCount() && queue.getUnreadCount() == 0;
    }

    private void readDeadLetters(long end) {
        if (nextDeadOffset >= end) {
            return;
        }
        ReadRequest request =
                ReadRequest.newBuilder()
                        .setTopic(DEAD_TOPIC)
                        .setStart(
                                StartPosition.newBuilder()
                                        .setPosition(
                                                Position.newBuilder().setOffset(nextDeadOffset)))
                        .build();
        door.<ReadResponse>call(
                channel -> LogServiceGrpc.newFutureStub(channel).read(request),
                answer -> {
                    answer.getRecordsList().forEach(invariants::deadLetter);
                    nextDeadOffset = answer.getNext().getOffset();
                    later(() -> readDeadLetters(end));
                },
                failure -> later(() -> readDeadLetters(end)));
    }
}
