// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.model.cluster.ReplicaLimits;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits of replicas that brokers have reported to this controller. Not replicated. Thread-safe.
 */
final class ReportedLimits {
    private final Map<Integer, ReplicaLimits> byBroker = new ConcurrentHashMap<>();

    void report(RegisterBroker registration) {
        if (registration.getMaxBrokerReplicas() > 0) {
            byBroker.put(
                    registration.getBrokerId(),
                    new ReplicaLimits(
                            registration.getMaxBrokerReplicas(),
                            registration.getMaxClusterReplicas()));
        } else {
            byBroker.remove(registration.getBrokerId());
        }
    }

    /**
     * Returns a broker's limits, or empty if it has had no session here or its version has none.
     */
    Optional<ReplicaLimits> of(int brokerId) {
        return Optional.ofNullable(byBroker.get(brokerId));
    }
}
