// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.broker.replication.ReplicaCompaction;

/** Metrics of the compaction of a broker's logs. */
final class CompactionMetrics {
    private CompactionMetrics() {}

    static void register(MeterRegistry registry, ReplicaCompaction compaction) {
        Gauge.builder("taffrail.compaction.failing.logs", () -> compaction.failures().size())
                .description("Logs whose last compaction failed")
                .register(registry);
        Gauge.builder("taffrail.compaction.backlog.bytes", compaction::backlogBytes)
                .description("Size of the closed segments that wait for their first compaction")
                .register(registry);
        FunctionCounter.builder(
                        "taffrail.compaction.read.bytes", compaction, ReplicaCompaction::bytesRead)
                .description("Bytes that compaction has read, without failed attempts")
                .register(registry);
        FunctionCounter.builder(
                        "taffrail.compaction.written.bytes",
                        compaction,
                        ReplicaCompaction::bytesWritten)
                .description("Bytes that compaction has written, without failed attempts")
                .register(registry);
    }
}
