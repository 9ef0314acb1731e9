// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.config;

import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.config.KafkaListener;
import java.util.List;
import java.util.Optional;

/**
 * Settings with which a broker serves Kafka's protocol.
 *
 * @param listeners at least one, that of kafka.listen first
 */
public record KafkaConfig(List<KafkaListener> listeners, boolean createsTopics) {
    public KafkaConfig {
        listeners = List.copyOf(listeners);
    }

    /** Returns the addresses that the broker registers. */
    public List<Endpoint> endpoints() {
        return listeners.stream()
                .map(
                        each ->
                                new Endpoint(
                                        each.name().isEmpty()
                                                ? Endpoint.Kind.KAFKA
                                                : Endpoint.Kind.KAFKA_LISTENER,
                                        each.advertised(),
                                        each.name()))
                .toList();
    }

    /** Returns why the broker cannot run in a cluster with this feature level. */
    public Optional<String> obstacleAt(int featureLevel) {
        boolean hasNames = listeners.stream().anyMatch(each -> !each.name().isEmpty());
        int needed = hasNames ? FeatureLevel.KAFKA_LISTENERS : FeatureLevel.KAFKA_ENDPOINTS;
        return featureLevel >= needed
                ? Optional.empty()
                : Optional.of(
                        "%s needs feature level %d, but the cluster has %d: remove the setting, upgrade all nodes, and run 'taffrail cluster finalize' first"
                                .formatted(
                                        hasNames ? "kafka.listeners" : "kafka.listen",
                                        needed,
                                        featureLevel));
    }
}
