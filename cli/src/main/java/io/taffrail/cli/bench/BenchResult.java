// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalDouble;
import org.HdrHistogram.Histogram;

/**
 * Holds the throughput, latencies and CPU time that one run of {@code taffrail bench} has measured.
 *
 * @param benchmark name of the benchmark
 * @param setup options of the benchmark, as text for users
 * @param bytes total size of the values
 * @param latencies in microseconds, by name
 * @param serverCpuSeconds CPU time that the server used; empty if no server was named
 */
record BenchResult(
        String benchmark,
        String setup,
        long records,
        long bytes,
        long nanos,
        Map<String, Histogram> latencies,
        OptionalDouble serverCpuSeconds) {
    BenchResult {
        latencies = new LinkedHashMap<>(latencies);
    }

    double seconds() {
        return nanos / 1e9;
    }

    double megabytesPerSecond() {
        return bytes / 1e6 / seconds();
    }

    double recordsPerSecond() {
        return records / seconds();
    }

    /** Returns the CPU time per GB, or empty if it was not measured or no bytes were sent. */
    OptionalDouble serverCpuSecondsPerGigabyte() {
        return serverCpuSeconds.isPresent() && bytes > 0
                ? OptionalDouble.of(serverCpuSeconds.getAsDouble() / (bytes / 1e9))
                : OptionalDouble.empty();
    }
}
