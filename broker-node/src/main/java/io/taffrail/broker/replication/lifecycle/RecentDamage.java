// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Replicas of this broker that were damaged during the last day. A repair often takes only seconds,
 * so without this an operator would never see that a disk is failing. Thread-safe.
 */
public final class RecentDamage {
    private static final long KEPT_NANOS = Duration.ofDays(1).toNanos();

    private final int brokerId;
    private final Clock clock;
    private final Map<TopicPartition, Long> foundNanos = new LinkedHashMap<>();

    RecentDamage(int brokerId, Clock clock) {
        this.brokerId = brokerId;
        this.clock = clock;
    }

    synchronized void found(TopicPartition partition) {
        expire();
        foundNanos.put(partition, clock.nanoTime());
    }

    public synchronized int replicas() {
        expire();
        return foundNanos.size();
    }

    /** Returns a notice for the cluster's health if there are such replicas. */
    public Optional<HealthProblem> notice() {
        int count = replicas();
        if (count == 0) {
            return Optional.empty();
        }
        return Optional.of(
                HealthKind.DAMAGE_FOUND.problem(
                        "broker %d has found %d of its replicas damaged or unreadable in the last 24 hours"
                                .formatted(brokerId, count),
                        "its log names the files. Check its disk, even if the replicas were repaired"));
    }

    private void expire() {
        long nowNanos = clock.nanoTime();
        foundNanos.values().removeIf(nanos -> nowNanos - nanos >= KEPT_NANOS);
    }
}
