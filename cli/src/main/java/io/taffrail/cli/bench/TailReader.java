// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.TaffrailException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;

/**
 * Consumer at the end of the log that measures how long each record took from the time at which it
 * was due. Reads records that {@link StampedValues} of this process created. Runs on its own
 * thread.
 */
final class TailReader implements Runnable {
    private static final Duration WAIT = Duration.ofMillis(100);

    private final Consumer consumer;
    private final long run;
    private final long expected;
    private final BenchLatencyRecorder latency = new BenchLatencyRecorder();
    private volatile long seen;
    private volatile boolean stopped;
    private volatile TaffrailException failure;

    /**
     * Creates a reader of the partitions that are assigned to {@code consumer}.
     *
     * @param run number of the run whose records are counted
     * @param expected number of records to wait for
     */
    TailReader(Consumer consumer, long run, long expected) {
        this.consumer = consumer;
        this.run = run;
        this.expected = expected;
    }

    @Override
    public void run() {
        long count = 0;
        try {
            while (count < expected && !stopped) {
                for (ConsumerRecord record : consumer.poll(WAIT)) {
                    count += take(record.value()) ? 1 : 0;
                }
                seen = count;
            }
        } catch (TaffrailException e) {
            failure = e;
        }
    }

    private boolean take(byte[] value) {
        if (value == null || value.length < StampedValues.STAMP_BYTES) {
            return false;
        }
        ByteBuffer stamp = ByteBuffer.wrap(value);
        if (stamp.getLong() != run) {
            return false; // from another producer to this topic
        }
        latency.recordSince(stamp.getLong());
        return true;
    }

    /** Returns how many records of the run have arrived. */
    long seen() {
        return seen;
    }

    BenchLatencyRecorder latency() {
        return latency;
    }

    Optional<TaffrailException> failure() {
        return Optional.ofNullable(failure);
    }

    /** Ends {@link #run} soon. */
    void stop() {
        stopped = true;
        consumer.wakeup();
    }
}
