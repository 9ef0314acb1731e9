// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Report;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.Task;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * Measurements of Taffrail's queues with slow tasks and with faults. Workers use the Java package.
 */
record QueueTroubles(TaffrailQueues product) {
    private static final Load ONE_PARTITION = Load.BULK.withFsync();

    /** Holds a task of the queue {@code args[1]} until the process is killed. */
    public static void main(String[] args) throws InterruptedException {
        Jvm.prepare();
        try (TaffrailClient client = TaffrailClient.connect(args[0])) {
            client.work(
                    args[1],
                    task -> {
                        System.out.println("held");
                        new CountDownLatch(1).await();
                    },
                    1);
        }
    }

    /** Workers that run one task at a time each. */
    private static final class Crew {
        private final ExecutorService threads = Executors.newCachedThreadPool();
        private final List<Future<?>> running = new ArrayList<>();
        private final TaffrailClient client;

        Crew(TaffrailQueues product) {
            client = TaffrailClient.connect(product.bench().bootstrap());
        }

        void add(String queue, int count, Task.Handler handler) {
            for (int i = 0; i < count; i++) {
                running.add(
                        threads.submit(() -> {
                            client.work(queue, handler, 1);
                            return null;
                        }));
            }
        }

        void stop() throws Exception {
            client.close();
            threads.shutdown();
            for (Future<?> worker : running) {
                worker.get();
            }
        }
    }

    private void send(String queue, int count, Duration delay) {
        byte[] due =
                Long.toString(System.currentTimeMillis() + delay.toMillis())
                        .getBytes(StandardCharsets.UTF_8);
        ProducerRecord record =
                ProducerRecord.of(queue, ONE_PARTITION.values()[0])
                        .withHeader("taffrail-deliver-at", due);
        try (Producer producer = product.client().newProducer()) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(record);
            }
            producer.flush();
        }
    }

    /** Returns the percentage of 10 s in which 200 workers of one partition run tasks of 500 ms. */
    double busyPercent() throws Exception {
        int workers = 200;
        Duration task = Duration.ofMillis(500);
        String queue = product.create(ONE_PARTITION);
        send(queue, 10_000, Duration.ZERO);
        long fromNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
        long untilNanos = fromNanos + TimeUnit.SECONDS.toNanos(10);
        AtomicLong busyNanos = new AtomicLong();
        Crew crew = new Crew(product);
        crew.add(
                queue,
                workers,
                each -> {
                    long startNanos = System.nanoTime();
                    TimeUnit.MILLISECONDS.sleep(task.toMillis());
                    busyNanos.addAndGet(
                            Math.max(
                                    0,
                                    Math.min(untilNanos, startNanos + task.toNanos())
                                            - Math.max(fromNanos, startNanos)));
                });
        TimeUnit.NANOSECONDS.sleep(untilNanos - System.nanoTime());
        crew.stop();
        product.delete(queue);
        return 100.0 * busyNanos.get() / workers / (untilNanos - fromNanos);
    }

    /**
     * Returns the rate of {@link QueueLoads#drain} behind one stuck task and 5,000 delayed ones.
     */
    double rateBesideStuckTasks() throws Exception {
        TaffrailQueues.Named queue = product.create(true);
        CompletableFuture<Void> held = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        Crew stuck = new Crew(product);
        stuck.add(
                queue.name,
                1,
                task -> {
                    held.complete(null);
                    released.get();
                });
        held.get(); // one of the empty records with which the producer has connected
        send(queue.name, 5_000, Duration.ofHours(1));
        double rate = QueueLoads.drain(product, queue).tasksPerSecond();
        released.complete(null);
        stuck.stop();
        queue.delete();
        return rate;
    }

    /** Returns the time from SIGKILL of a worker until another one runs its task. */
    double secondsAfterWorkerKill() throws Exception {
        String queue = product.create(ONE_PARTITION);
        send(queue, 1, Duration.ZERO);
        Process victim =
                Jvm.start(QueueTroubles.class, List.of(product.bench().bootstrap(), queue));
        if (!"held".equals(victim.inputReader().readLine())) {
            throw new IllegalStateException("the worker has got no task");
        }
        CompletableFuture<Void> rerun = new CompletableFuture<>();
        Crew crew = new Crew(product);
        crew.add(queue, 1, task -> rerun.complete(null));
        Bench.await(
                "the second worker has joined",
                () -> product.client().admin().describeQueue(queue).get().workers() == 2);
        long startNanos = System.nanoTime();
        victim.destroyForcibly();
        rerun.get();
        double seconds = Report.secondsSince(startNanos);
        crew.stop();
        product.delete(queue);
        return seconds;
    }

    /**
     * Returns the longest time without a new task after SIGKILL of a coordinator with 100,000
     * delayed jobs.
     */
    double secondsAfterCoordinatorKill() throws Exception {
        int open = 100_000;
        String queue = product.create(QueueProduct.load(true));

        send(queue, open, Duration.ofHours(1));
        double seconds = secondsAfterCoordinatorKill(queue);
        product.delete(queue);
        return seconds;
    }

    /** Does the same in a queue that has its delayed jobs. */
    double secondsAfterCoordinatorKill(String queue) throws Exception {
        send(queue, 20_000, Duration.ZERO);
        AtomicLong lastNanos = new AtomicLong();
        LongAccumulator longestNanos = new LongAccumulator(Math::max, 0);
        Crew crew = new Crew(product);
        crew.add(
                queue,
                8,
                task -> {
                    long nowNanos = System.nanoTime();
                    longestNanos.accumulate(nowNanos - lastNanos.getAndSet(nowNanos));
                    TimeUnit.MILLISECONDS.sleep(20);
                });
        Bench.await("the workers have tasks", () -> lastNanos.get() != 0);
        TimeUnit.SECONDS.sleep(2);
        int coordinator = product.bench().client().coordinator(queue);
        longestNanos.reset();
        product.bench().kill(coordinator);
        long settledNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(8);
        Bench.await("the workers go on", () -> lastNanos.get() > settledNanos);
        double seconds = longestNanos.get() / 1e9;
        crew.stop();
        product.bench().restart(coordinator);
        Bench.await(
                "the cluster is healthy",
                () -> product.client().admin().describeHealth().get().healthy());
        return seconds;
    }
}
