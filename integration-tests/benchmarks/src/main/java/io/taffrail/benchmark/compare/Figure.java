// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

/** Measured quantity. */
enum Figure {
    MB_PER_S("MB/s"),
    RECORDS_PER_S("records/s"),
    SHARE("share of the rate without transactions"),
    WAITING_SHARE("the same if the producer waits for each commit"),
    COMMITS_PER_S("commits/s"),
    BROKER_CPU("brokers, CPU-s/GB"),
    CLIENT_CPU("client, CPU-s/GB"),
    ACK_P50("acknowledgement p50, ms"),
    ACK_P99("acknowledgement p99, ms"),
    ACK_P999("acknowledgement p99.9, ms"),
    END_TO_END_P50("end to end p50, ms"),
    END_TO_END_P99("end to end p99, ms"),
    END_TO_END_P999("end to end p99.9, ms"),
    TIME_MS("ms"),
    READ_PAUSE_MS("longest pause in reading, ms"),
    CORE_PERCENT("% of a core"),
    DISK_WRITES("disk writes/s of a node"),
    DISK_BYTES("bytes that a node writes for each byte"),
    RSS_MB("RSS of the largest node, MB");

    final String unit;

    Figure(String unit) {
        this.unit = unit;
    }

    /** Returns a number that is the higher, the better a value is. */
    double score(double value) {
        return compareTo(COMMITS_PER_S) <= 0 ? value : 1 / value;
    }
}
