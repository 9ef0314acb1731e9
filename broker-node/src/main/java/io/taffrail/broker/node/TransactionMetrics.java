// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.model.Clock;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Metrics of the open transactions in the partitions that this broker leads. Thread-safe. */
final class TransactionMetrics {
    private final Supplier<List<PartitionLeader>> leaders;
    private final Clock clock;
    private final long maxTimeoutMs;

    /** Creates the metrics of {@code leaders}, the partitions that have open transactions. */
    TransactionMetrics(Supplier<List<PartitionLeader>> leaders, Clock clock, long maxTimeoutMs) {
        this.maxTimeoutMs = maxTimeoutMs;
        this.leaders = leaders;
        this.clock = clock;
    }

    void register(MeterRegistry registry) {
        Gauge.builder("taffrail.transactions.open", () -> open().count())
                .description(
                        "Open transactions in the partitions that this broker leads, counted once for each partition")
                .register(registry);
        Gauge.builder("taffrail.transaction.oldest.age", this::oldestAgeSeconds)
                .description(
                        "Age of the oldest open transaction in the partitions that this broker leads, or 0")
                .baseUnit("seconds")
                .register(registry);
        Gauge.builder("taffrail.transaction.max.timeout", () -> maxTimeoutMs / 1_000.0)
                .description("Longest time for which this broker lets a transaction stay open")
                .baseUnit("seconds")
                .register(registry);
    }

    private Stream<OpenTransactionPart> open() {
        return leaders.get().stream().flatMap(leader -> leader.shares().open().stream());
    }

    private double oldestAgeSeconds() {
        long nowMs = clock.wallMs();
        return (nowMs
                        - open().mapToLong(OpenTransactionPart::appendTimeMs)
                                .reduce(nowMs, Math::min))
                / 1_000.0;
    }
}
