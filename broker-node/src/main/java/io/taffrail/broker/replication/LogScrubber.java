// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the background verification of all logs, which {@link ScrubRound} does in small steps
 * with pauses between them. It does not share the thread of compaction, which may be busy for
 * hours. Thread-safe.
 */
public final class LogScrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogScrubber.class);

    /** Pause before a round, so that a small node does not read the same bytes all the time. */
    private static final int INTERVALS_BEFORE_ROUND = 10;

    /** Leaves nine tenths of the disk's time to clients, whose load makes a turn slower. */
    private static final int PAUSE_PER_WORK = 9;

    private static final long MAX_YIELD_MS = 60_000;

    private final ScrubRound round;
    private final BooleanSupplier logsAreOpen;
    private final long intervalMs;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final Executor disk;
    private volatile boolean closed;

    public LogScrubber(
            ScrubRound round,
            BooleanSupplier logsAreOpen,
            Duration interval,
            Clock clock,
            ScheduledExecutorService timer,
            Executor disk) {
        this.round = round;
        this.logsAreOpen = logsAreOpen;
        this.intervalMs = interval.toMillis();
        this.clock = clock;
        this.timer = timer;
        this.disk = disk;
    }

    public void start() {
        schedule(pauseMs(intervalMs, 0, false));
    }

    /** Returns the pause after a turn that took {@code workMs}. */
    static long pauseMs(long intervalMs, long workMs, boolean roundContinues) {
        long leastMs = roundContinues ? intervalMs : INTERVALS_BEFORE_ROUND * intervalMs;
        return Math.max(leastMs, Math.min(PAUSE_PER_WORK * workMs, MAX_YIELD_MS));
    }

    private void schedule(long delayMs) {
        try {
            var _ = timer.schedule(() -> disk.execute(this::turn), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // The node has stopped.
        }
    }

    private void turn() {
        if (closed) {
            return;
        }
        long beganNanos = clock.nanoTime();
        boolean roundContinues = false;
        try {
            // Otherwise the round would pass the logs that are not open yet.
            roundContinues = !logsAreOpen.getAsBoolean() || round.advance();
        } catch (RuntimeException | Error e) {
            LOG.error("verification of the logs failed, and will be repeated later", e);
        }
        long workMs = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - beganNanos);
        schedule(pauseMs(intervalMs, workMs, roundContinues));
    }

    @Override
    public void close() {
        closed = true;
    }
}
