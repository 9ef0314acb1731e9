// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.api.v1.WatchTopicsResponse;

/**
 * Supplies the list of brokers that Kafka's clients see in their metadata: the cluster's nodes, or
 * separate gateways. Thread-safe.
 */
public interface GatewayPeers {
    KafkaBrokerTopology.Node self();

    KafkaBrokerTopology topology(WatchTopicsResponse cluster);

    /** Returns whether their ids are those of the cluster's brokers. */
    boolean areBrokers();
}
