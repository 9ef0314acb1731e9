// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writers whose queues have begun a batch. The producer's thread hears of them together, when the
 * first has lingered, and not by a wake-up for each. Thread-safe.
 */
final class StartedBatches {
    private final ProducerTurn turn;
    private final Duration linger;
    private final Queue<PartitionWriter> writers = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    StartedBatches(ProducerTurn turn, Duration linger) {
        this.turn = turn;
        this.linger = linger;
    }

    void add(PartitionWriter writer) {
        writers.add(writer);
        if (scheduled.compareAndSet(false, true)) {
            turn.later(linger, this::onLingered);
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
