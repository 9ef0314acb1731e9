// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.config.KafkaListener;
import java.util.List;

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
                .map(each ->
                        new Endpoint(
                                each.name().isEmpty()
                                        ? Endpoint.Kind.KAFKA
                                        : Endpoint.Kind.KAFKA_LISTENER,
                                each.advertised(),
                                each.name()))
                .toList();
    }
}
