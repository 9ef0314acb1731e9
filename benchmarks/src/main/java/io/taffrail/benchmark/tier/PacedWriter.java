// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.cluster.tier.NumberedRecords;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.HdrHistogram.Recorder;

/** Writer of numbered records to all partitions of a new topic in turn. For one thread. */
final class PacedWriter implements AutoCloseable {
    private static final long TICK_NANOS = Duration.ofMillis(1).toNanos();

    private final Producer producer;
    private final List<PartitionRef> partitions;
    private final long[] ends;
    private final Recorder waitNanos = new Recorder(3);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    PacedWriter(Producer producer, String topic, int partitionCount) {
        this.producer = producer;
        this.partitions =
                IntStream.range(0, partitionCount)
                        .mapToObj(number -> PartitionRef.of(topic, number))
                        .toList();
        this.ends = new long[partitionCount];
    }

    /**
     * Fills the first segments to different levels. Otherwise they would all close at once, and
     * only late in a round.
     */
    void stagger(long segmentBytes) {
        for (int number = 0; number < ends.length; number++) {
            ends[number] =
                    NumberedRecords.countOf(segmentBytes * (2 * number + 1) / ends.length / 2);
            NumberedRecords.append(producer, partitions.get(number), 0, ends[number]);
        }
    }

    /** Sends as fast as the cluster accepts. Returns the acknowledged records per second. */
    double sendAtTopRate(Duration time) {
        long start = System.nanoTime();
        long sent = 0;
        for (long now = start; now - start < time.toNanos(); now = System.nanoTime()) {
            send(sent++, now);
        }
        flush();
        return sent / Report.secondsSince(start);
    }

    /**
     * Sends at a steady rate. Returns the p99 in milliseconds, from the time at which a record was
     * due until its acknowledgement.
     */
    double sendSteadily(double recordsPerSecond, Duration time) {
        waitNanos.reset();
        long count = (long) (recordsPerSecond * time.toMillis() / 1e3);
        long start = System.nanoTime();
        for (long number = 0; number < count; number++) {
            long due = start + (long) (number * 1e9 / recordsPerSecond);
            while (System.nanoTime() - due < 0) {
                LockSupport.parkNanos(TICK_NANOS);
            }
            send(number, due);
        }
        flush();
        return waitNanos.getIntervalHistogram().getValueAtPercentile(99) / 1e6;
    }

    private void send(long number, long dueNanos) {
        int partition = (int) (number % ends.length);
        var _ =
                producer.send(NumberedRecords.record(partitions.get(partition), ends[partition]++))
                        .whenComplete((stored, thrown) -> {
                            waitNanos.recordValue(System.nanoTime() - dueNanos);
                            if (thrown != null) {
                                failure.set(thrown);
                            }
                        });
    }

    private void flush() {
        producer.flush();
        if (failure.get() != null) {
            throw new IllegalStateException("a record was not stored", failure.get());
        }
    }

    /** Returns the log end offset of each partition. */
    Map<PartitionRef, Long> ends() {
        Map<PartitionRef, Long> all = new HashMap<>();
        partitions.forEach(each -> all.put(each, ends[each.partition()]));
        return all;
    }

    @Override
    public void close() {
        producer.close();
    }
}
