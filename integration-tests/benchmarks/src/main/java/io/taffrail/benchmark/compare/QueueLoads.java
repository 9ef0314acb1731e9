// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Report;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/** Measurements that the queues of all products undergo. */
final class QueueLoads {
    private static final int BACKLOG = 300_000;
    private static final int PER_SECOND = 200;

    /** Speed of workers, and the time that the nodes spent on it. */
    record Rate(double tasksPerSecond, double cpuSecondsPerMillion) {}

    private QueueLoads() {}

    /**
     * Lets 16 workers with 500 tasks each finish a backlog. The first tenth does not count, so that
     * all have joined.
     */
    static Rate drain(QueueProduct product, QueueProduct.Queue queue) throws Exception {
        byte[][] values = Load.PROMPT.values();
        send(queue, BACKLOG, number -> values[number % values.length]);
        writeBack();
        QueueWorkers workers = QueueWorkers.start(queue, 16, 500, value -> {});
        long before = workers.await(BACKLOG / 10);
        long startNanos = System.nanoTime();
        double cpuBefore = cpuSeconds(product);
        long tasks = workers.await(BACKLOG * 9L / 10) - before;
        Rate rate =
                new Rate(
                        tasks / Report.secondsSince(startNanos),
                        (cpuSeconds(product) - cpuBefore) * 1e6 / tasks);
        workers.finish(BACKLOG);
        return rate;
    }

    /** Writes dirty pages back, so that they do not delay the next measurement. */
    static void writeBack() throws Exception {
        DiskWrites.sync(Path.of(System.getProperty("java.io.tmpdir")));
    }

    private static double cpuSeconds(QueueProduct product) {
        return product.servers().stream().mapToDouble(Jvm::cpuSeconds).sum();
    }

    /**
     * Returns the p99 from the send to the handler in ms, for 2,000 tasks at 200 per second and 4
     * workers.
     */
    static double latencyMs(QueueProduct.Queue queue) throws Exception {
        Latencies latencies = new Latencies();
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        QueueWorkers workers =
                QueueWorkers.start(
                        queue, 4, 500, value -> latencies.ended(ByteBuffer.wrap(value).getLong()));
        int warmUp = 6 * PER_SECOND; // a share group gives out partitions at heartbeats, every 5 s
        int measured = 10 * PER_SECOND;
        sendPaced(queue, warmUp);
        workers.await(warmUp);
        latencies.takeEndToEnd(figures);
        sendPaced(queue, measured);
        workers.finish(warmUp + measured);
        latencies.takeEndToEnd(figures);
        return figures.get(Figure.END_TO_END_P99);
    }

    /** Runs 10,000 tasks, each after the one before is stored. */
    static void warmUpSingleTasks(QueueProduct.Queue queue) throws Exception {
        int count = 10_000;
        QueueWorkers workers = QueueWorkers.start(queue, 4, 500, value -> {});
        for (int i = 0; i < count; i++) {
            send(queue, 1, number -> new byte[Load.PROMPT.recordBytes()]);
        }
        workers.finish(count);
    }

    private static void sendPaced(QueueProduct.Queue queue, int count) throws InterruptedException {
        long startNanos = System.nanoTime();
        send(
                queue,
                count,
                number -> {
                    long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(number) / PER_SECOND;
                    while (System.nanoTime() < dueNanos) {
                        LockSupport.parkNanos(dueNanos - System.nanoTime());
                    }
                    return ByteBuffer.allocate(Load.PROMPT.recordBytes()).putLong(dueNanos).array();
                });
    }

    /** Sends tasks, and waits until all are stored. */
    static void send(QueueProduct.Queue queue, int count, IntFunction<byte[]> values)
            throws InterruptedException {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        CountDownLatch answered = new CountDownLatch(count);
        for (int number = 0; number < count; number++) {
            queue.send(
                    values.apply(number),
                    thrown -> {
                        failure.compareAndSet(null, thrown);
                        answered.countDown();
                    });
        }
        answered.await();
        if (failure.get() != null) {
            throw new IllegalStateException(
                    "a task was not stored, so the figures are void", failure.get());
        }
    }
}
