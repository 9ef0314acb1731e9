// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.Map;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Times that operations took. Thread-safe. */
final class Latencies {
    private final Recorder nanos = new Recorder(3);
    private volatile Throwable failure;

    void ended(long startNanos) {
        nanos.recordValue(Math.max(0, System.nanoTime() - startNanos));
    }

    /** Returns the callback of an operation, which gets its failure or null. */
    Consumer<Throwable> since(long startNanos) {
        return thrown -> {
            if (thrown == null) {
                ended(startNanos);
            } else {
                failure = thrown;
            }
        };
    }

    /** Adds the percentiles since the last call to {@code figures}, and returns the count. */
    long takeAcknowledgements(Map<Figure, Double> figures) {
        return take(figures, Figure.ACK_P50, Figure.ACK_P99).getTotalCount();
    }

    void takeEndToEnd(Map<Figure, Double> figures) {
        Histogram taken = take(figures, Figure.END_TO_END_P50, Figure.END_TO_END_P99);
        figures.put(Figure.END_TO_END_P999, taken.getValueAtPercentile(99.9) / 1e6);
    }

    private Histogram take(Map<Figure, Double> figures, Figure p50, Figure p99) {
        if (failure != null) {
            throw new IllegalStateException(
                    "an operation failed, so the figures are void", failure);
        }
        Histogram taken = nanos.getIntervalHistogram();
        figures.put(p50, taken.getValueAtPercentile(50) / 1e6);
        figures.put(p99, taken.getValueAtPercentile(99) / 1e6);
        return taken;
    }
}
