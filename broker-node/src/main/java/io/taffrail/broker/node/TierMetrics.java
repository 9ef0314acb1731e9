// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.broker.replication.tier.BrokerTiers;
import io.taffrail.broker.replication.tier.TierHealth;

/** Metrics of a broker's tiered partitions and of its requests to the object store. */
final class TierMetrics {
    private TierMetrics() {}

    static void register(MeterRegistry registry, BrokerTiers tiers) {
        Gauge.builder(
                        "taffrail.tier.upload.lag",
                        () -> tiers.health().uploadLag().toMillis() / 1_000.0)
                .description(
                        "Time since the oldest segment that waits for its upload was closed, or 0")
                .baseUnit("seconds")
                .register(registry);
        Gauge.builder(
                        "taffrail.tier.store.available",
                        () -> tiers.health().isStoreAvailable() ? 1 : 0)
                .description(
                        "0 while uploads, downloads or deletions in the object store keep failing, else 1")
                .register(registry);
        Gauge.builder(
                        "taffrail.tier.pending.age",
                        () -> tiers.health().pendingAge().toMillis() / 1_000.0)
                .description(
                        "Age of the oldest record that is not uploaded, in the partitions that this broker leads, or 0")
                .baseUnit("seconds")
                .register(registry);
        Gauge.builder("taffrail.tier.remote.bytes", tiers::remoteBytes)
                .description(
                        "Size of the uploaded records of the partitions that this broker leads")
                .register(registry);
        Gauge.builder("taffrail.tier.cache.bytes", tiers::cacheBytes)
                .description("Memory for downloads from the object store, at most tier.cache.bytes")
                .register(registry);
        FunctionCounter.builder("taffrail.tier.uploaded.bytes", tiers, BrokerTiers::uploadedBytes)
                .description("Bytes that were stored in the object store")
                .register(registry);
        FunctionCounter.builder(
                        "taffrail.tier.downloaded.bytes", tiers, BrokerTiers::downloadedBytes)
                .description("Bytes that were read from the object store")
                .register(registry);
        FunctionCounter.builder("taffrail.tier.failed.requests", tiers, BrokerTiers::failedRequests)
                .description("Requests to the object store that failed")
                .register(registry);
        FunctionCounter.builder(
                        "taffrail.tier.damaged.objects", tiers.health(), TierHealth::damageCount)
                .description("Reads that met a missing or damaged object")
                .register(registry);
    }
}
