// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeThreadsTest {
    @Test
    void periodicTaskRunsAgainAfterAnError() throws Exception {
        CountDownLatch runs = new CountDownLatch(3);
        try (NodeThreads threads = new NodeThreads()) {
            var _ =
                    threads.executors()
                            .upkeep()
                            .scheduleWithFixedDelay(
                                    () -> {
                                        runs.countDown();
                                        throw new OutOfMemoryError("no direct memory");
                                    },
                                    0,
                                    1,
                                    TimeUnit.MILLISECONDS);
            requireInTime(runs.await(30, TimeUnit.SECONDS), "the task runs");
        }
    }

    @Test
    void taskThatMeetsAStoppedPoolIsNoFailureOfItsThread() throws Exception {
        List<Throwable> uncaught = new CopyOnWriteArrayList<>();
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
        Thread.setDefaultUncaughtExceptionHandler((_, thrown) -> uncaught.add(thrown));
        RuntimeException bug = new IllegalStateException("a bug");
        try (NodeThreads threads = new NodeThreads()) {
            for (RuntimeException thrown : List.of(new RejectedExecutionException(), bug)) {
                CompletableFuture<Thread> thread = new CompletableFuture<>();
                threads.executors()
                        .workers()
                        .execute(() -> {
                            thread.complete(Thread.currentThread());
                            throw thrown;
                        });
                thread.get().join();
            }
        } finally {
            Thread.setDefaultUncaughtExceptionHandler(before);
        }

        assertThat(uncaught).contains(bug).noneMatch(RejectedExecutionException.class::isInstance);
    }

    /** A node that stops must not wait for the timeouts of requests that have long ended. */
    @Test
    void closingCancelsTasksThatAreDueLater() {
        NodeThreads threads = new NodeThreads();
        ScheduledFuture<?> later =
                threads.executors().timer().schedule(() -> {}, 1, TimeUnit.HOURS);

        threads.close();

        assertThat(later.isCancelled()).isTrue();
    }
}
