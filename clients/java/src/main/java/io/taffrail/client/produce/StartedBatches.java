// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tells the producer's thread which partitions have begun a new batch. To save a wake-up for each,
 * it reports them together when the first has lingered. A batch that comes after a pause is
 * reported at once, because {@link LingerSchedule} may send it without lingering. Thread-safe.
 */
final class StartedBatches {
    /** The pause is this part of the linger time, so it causes at most so many more wake-ups. */
    private static final int PAUSES_PER_LINGER = 4;

    private final ProducerExecutor turn;
    private final Duration linger;
    private final Queue<PartitionWriter> writers = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile long lastNanos;

    StartedBatches(ProducerExecutor turn, Duration linger) {
        this.turn = turn;
        this.linger = linger;
        this.lastNanos = turn.nowNanos();
    }

    void add(PartitionWriter writer) {
        writers.add(writer);
        long nowNanos = turn.nowNanos();
        boolean afterPause =
                LingerSchedule.isShort(linger)
                        && nowNanos - lastNanos >= linger.toNanos() / PAUSES_PER_LINGER;
        lastNanos = nowNanos;
        if (scheduled.compareAndSet(false, true)) {
            turn.later(afterPause ? Duration.ZERO : linger, this::onLingered);
        }
    }

    private void onLingered() {
        scheduled.set(false);
        pumpAll();
    }

    /** Passes the batches to their streams. Call it on the producer's thread. */
    void pumpAll() {
        for (PartitionWriter next = writers.poll(); next != null; next = writers.poll()) {
            next.pump();
        }
    }
}
