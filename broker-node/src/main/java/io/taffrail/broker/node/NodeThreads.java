// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import com.google.common.collect.ImmutableList;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.taffrail.broker.transport.stream.BatchingExecutor;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Threads of a node other than the event loops of its API server.
 *
 * <p>A task may throw an exception or an {@link Error}, such as a lack of direct memory. Scheduled
 * executors log it, and run a periodic task again at its next time. On a pool, the thread ends, and
 * {@link NodeRunner} then ends the node, because the task may have left work undone.
 */
final class NodeThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeThreads.class);
    private static final int CPUS = Runtime.getRuntime().availableProcessors();

    /** Time between looks for hung threads in pools that requests wait for. */
    private static final Duration LOOK = Duration.ofMillis(200);

    /** The same for maintenance, which often waits for a sound disk. */
    private static final Duration UPKEEP_LOOK = Duration.ofSeconds(1);

    /** Time for which appends share their wake-ups. */
    private static final Duration APPEND_BATCH = Duration.ofMillis(1);

    /** The same for checks, which take longer. It covers the batches of a usual Kafka request. */
    private static final Duration CHECK_BATCH = Duration.ofMillis(5);

    /** Time for which stopped loops accept tasks, because their sockets are still closing. */
    private static final long LOOP_QUIET_MS = 100;

    private final ScheduledExecutorService timer = scheduled("timer");
    private final ScheduledExecutorService session = scheduled("session");
    private final ScheduledExecutorService metadata = scheduled("metadata-feed");
    private final ScheduledExecutorService upkeep = maintenance("upkeep");
    private final ScheduledExecutorService compaction = scheduled("compaction");
    private final ScheduledExecutorService notes = maintenance("notes");
    private final ScheduledExecutorService groups = scheduled("groups");
    private final ExecutorService flushers = diskPool("flush", 16);
    private final ExecutorService workers = pool("worker", Math.max(2, CPUS));

    /** Not the server's loops, which clients can flood and a hung file can stop (P26). */
    private final EventLoopGroup fetchers =
            new MultiThreadIoEventLoopGroup(
                    Math.max(2, CPUS),
                    new DefaultThreadFactory("fetcher", true),
                    NioIoHandler.newFactory());

    /** Has a thread more than there are processors, because one may be forcing the journal. */
    private final ExecutorService appenders = diskPool("append", Math.max(2, CPUS) + 1);

    private final ExecutorService readers = diskPool("reader", Math.max(4, 2 * CPUS));
    private final ExecutorService blocking = diskPool("blocking", Math.max(8, 2 * CPUS));

    private final ExecutorService uploaders = pool("upload", 4);
    private final ExecutorService downloaders = pool("download", 32);

    NodeExecutors executors() {
        return new NodeExecutors(
                timer,
                session,
                metadata,
                upkeep,
                compaction,
                notes,
                groups,
                flushers,
                workers,
                new BatchingExecutor(workers, CHECK_BATCH, timer, Clock.SYSTEM),
                ImmutableList.copyOf(fetchers),
                new BatchingExecutor(appenders, APPEND_BATCH, timer, Clock.SYSTEM),
                readers,
                blocking,
                uploaders,
                downloaders);
    }

    private static ThreadFactory named(String name) {
        return new ThreadFactoryBuilder()
                .setNameFormat(name + "-%d")
                .setDaemon(true)
                .setUncaughtExceptionHandler((thread, thrown) -> {
                    if (isFailure(thrown)) {
                        thread.getThreadGroup().uncaughtException(thread, thrown);
                    }
                })
                .build();
    }

    /**
     * Returns false for a rejected task. No pool has a limit, so only one that has stopped rejects.
     * No order of stopping avoids that, because the pools hand tasks to each other in circles.
     */
    private static boolean isFailure(Throwable thrown) {
        return !(thrown instanceof RejectedExecutionException);
    }

    /** Returns a scheduled executor with one thread, and more while it hangs. */
    private ScheduledExecutorService maintenance(String name) {
        HungThreadReplacer hung = new HungThreadReplacer(UPKEEP_LOOK);
        return watched(scheduled(name, Optional.of(hung)), hung, UPKEEP_LOOK);
    }

    /** Returns a pool for tasks that use the disk. Threads that hang do not count. */
    private ExecutorService diskPool(String name, int threads) {
        HungThreadReplacer hung = new HungThreadReplacer(LOOK);
        return watched(pool(name, threads, Optional.of(hung)), hung, LOOK);
    }

    private <T extends ThreadPoolExecutor> T watched(
            T pool, HungThreadReplacer hung, Duration interval) {
        var _ =
                timer.scheduleWithFixedDelay(
                        () -> hung.replaceIn(pool),
                        interval.toNanos(),
                        interval.toNanos(),
                        TimeUnit.NANOSECONDS);
        return pool;
    }

    private static ScheduledExecutorService scheduled(String name) {
        return scheduled(name, Optional.empty());
    }

    private static ScheduledThreadPoolExecutor scheduled(
            String name, Optional<HungThreadReplacer> hung) {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, named(name)) {
                    @Override
                    protected void beforeExecute(Thread thread, Runnable task) {
                        hung.ifPresent(HungThreadReplacer::taskBegins);
                    }

                    @Override
                    protected void afterExecute(Runnable task, Throwable thrown) {
                        super.afterExecute(task, thrown);
                        hung.ifPresent(HungThreadReplacer::taskEnded);
                        sayWhatFailed(task);
                    }

                    @Override
                    public ScheduledFuture<?> scheduleWithFixedDelay(
                            Runnable task, long initialDelay, long delay, TimeUnit unit) {
                        return super.scheduleWithFixedDelay(
                                () -> runGuarded(task), initialDelay, delay, unit);
                    }

                    @Override
                    public ScheduledFuture<?> scheduleAtFixedRate(
                            Runnable task, long initialDelay, long period, TimeUnit unit) {
                        return super.scheduleAtFixedRate(
                                () -> runGuarded(task), initialDelay, period, unit);
                    }
                };
        executor.setRemoveOnCancelPolicy(true);
        // Otherwise close would wait for timeouts that are due long after the end.
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    /**
     * Runs a periodic task and logs what it throws, because an executor does not repeat a task that
     * threw.
     */
    private static void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            report("a periodic task failed on thread {}; it runs again at its next time", e);
        }
    }

    private static void report(String message, Throwable thrown) {
        LOG.atLevel(isFailure(thrown) ? Level.ERROR : Level.DEBUG)
                .setCause(thrown)
                .log(message, Thread.currentThread().getName());
    }

    /**
     * Logs what a task threw. A scheduled executor only stores it in the task's future, which no
     * code reads.
     */
    private static void sayWhatFailed(Runnable task) {
        if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
            try {
                future.get();
            } catch (ExecutionException e) {
                report("a task failed on thread {}", e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns a pool that grows to {@code threads} threads, and shrinks when it is idle. */
    private static ExecutorService pool(String name, int threads) {
        return pool(name, threads, Optional.empty());
    }

    private static ThreadPoolExecutor pool(
            String name, int threads, Optional<HungThreadReplacer> hung) {
        ThreadPoolExecutor executor =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        10,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        named(name)) {
                    @Override
                    protected void beforeExecute(Thread thread, Runnable task) {
                        hung.ifPresent(HungThreadReplacer::taskBegins);
                    }

                    @Override
                    protected void afterExecute(Runnable task, Throwable thrown) {
                        hung.ifPresent(HungThreadReplacer::taskEnded);
                    }
                };
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    /** Stops all threads. Running tasks get 2 seconds for each executor to finish. */
    @Override
    public void close() {
        List<ExecutorService> all =
                List.of(
                        session,
                        metadata,
                        upkeep,
                        compaction,
                        notes,
                        groups,
                        workers,
                        appenders,
                        readers,
                        blocking,
                        flushers,
                        timer);
        var _ = fetchers.shutdownGracefully(LOOP_QUIET_MS, 2_000, TimeUnit.MILLISECONDS);
        // A request to a store that hangs must not delay the stop, so these are not awaited.
        uploaders.shutdown();
        downloaders.shutdown();
        all.forEach(ExecutorService::shutdown);
        for (ExecutorService executor : all) {
            try {
                executor.awaitTermination(2, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
