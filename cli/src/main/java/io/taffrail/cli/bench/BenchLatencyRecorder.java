// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import java.time.Duration;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Collects the latencies of a benchmark in a histogram, in microseconds. Thread-safe. */
final class BenchLatencyRecorder {
    private static final long LONGEST_MICROS = Duration.ofMinutes(10).toMillis() * 1000;

    private final Histogram micros = new ConcurrentHistogram(1, LONGEST_MICROS, 3);

    /** Adds the time from {@code fromNanos}, a value of {@link System#nanoTime}, until now. */
    void recordSince(long fromNanos) {
        long passed = (System.nanoTime() - fromNanos) / 1000;
        micros.recordValue(Math.min(Math.max(passed, 1), LONGEST_MICROS));
    }

    /** Returns the latencies. Call this only after the last record. */
    Histogram histogram() {
        return micros;
    }
}
