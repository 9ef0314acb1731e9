// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Publishes metrics of the time that quotas make callers wait. A quota has one series for each of
 * its rates while it exists. There is no series for each principal, because a quota can match any
 * number of them. Thread-safe.
 */
final class QuotaDelays {
    private record Series(NamePattern principals, PrincipalThrottle.Rate rate) {}

    private final MeterRegistry registry;
    private final Map<Series, Counter> counters = new HashMap<>();
    private AccessPolicy cleaned; // null if a series was added since then

    QuotaDelays(MeterRegistry registry) {
        this.registry = registry;
    }

    synchronized void add(Quota quota, PrincipalThrottle.Rate rate, long nanos) {
        counters.computeIfAbsent(new Series(quota.principal(), rate), this::register)
                .increment(nanos / 1e9);
    }

    private Counter register(Series series) {
        cleaned = null;
        return Counter.builder("taffrail.quota.delay")
                .baseUnit("seconds")
                .description("Time that requests and responses had to wait for a quota")
                .tags("principal", series.principals.toString(), "quota", series.rate.label())
                .register(registry);
    }

    /** Removes the series of quotas that the policy does not have. */
    @SuppressWarnings("ReferenceEquality") // it is the same object until it changes
    synchronized void retain(AccessPolicy policy) {
        if (policy == cleaned) {
            return;
        }
        cleaned = policy;
        Set<NamePattern> present =
                policy.quotas().stream().map(Quota::principal).collect(Collectors.toSet());
        for (Series series : List.copyOf(counters.keySet())) {
            if (!present.contains(series.principals)) {
                registry.remove(counters.remove(series));
            }
        }
    }

    synchronized boolean isEmpty() {
        return counters.isEmpty();
    }
}
