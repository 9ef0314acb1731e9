// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

final class TimeLimitTest {
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void aFutureIsLateByTheClockOfTheTimer() {
        SimulatedScheduler time = new SimulatedScheduler(1);
        var timer = new SimulatedProcess(time, "node", Assertions::fail).executor("timer");

        var limited = new TimeLimit(timer, HOUR).orElse(new CompletableFuture<>(), "late");

        time.runFor(HOUR.minusMillis(1));
        assertThat(limited).isNotDone();
        time.runFor(Duration.ofMillis(2));
        assertThat(limited).isCompletedWithValue("late");
    }

    @Test
    void aFutureThatEndsInTimeLeavesNothingOnTheTimer() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
        timer.setRemoveOnCancelPolicy(true);
        try {
            TimeLimit limit = new TimeLimit(timer, HOUR);
            CompletableFuture<String> answered = limit.orElse(new CompletableFuture<>(), "late");
            CompletableFuture<String> failed = limit.orElse(new CompletableFuture<>(), "late");
            assertThat(timer.getQueue()).hasSize(2);

            answered.complete("in time");
            failed.completeExceptionally(new IllegalStateException());

            assertThat(timer.getQueue()).isEmpty();
        } finally {
            timer.shutdownNow();
        }
    }
}
