// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Amounts of data and time for the scenarios.
 *
 * @param directory directory on the disk that is measured
 * @param sliceBytes bytes that one run of appends writes; the page cache should hold them all
 * @param logBytes size of a log that is recovered, compacted or read
 * @param slice duration of one run of commits
 * @param forceDelay time that the simulated slow disk adds to each fsync
 */
record Settings(
        Path directory,
        Comparison comparison,
        long sliceBytes,
        int logBytes,
        Duration slice,
        Duration forceDelay) {
    static final double MEGABYTE = 1e6;

    static double megabytesPerSecond(long bytes, long beganNanos) {
        return bytes / MEGABYTE / seconds(beganNanos);
    }

    static double seconds(long beganNanos) {
        return (System.nanoTime() - beganNanos) / 1e9;
    }
}
