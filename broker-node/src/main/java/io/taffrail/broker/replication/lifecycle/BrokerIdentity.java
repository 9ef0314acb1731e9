// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Identity of a broker that registers.
 *
 * @param incarnationId random id of this process
 * @param endpoints advertised addresses
 * @param softwareVersion only displayed
 * @param limits numbers of replicas for which the broker has room
 * @param topicDefaults from this node's configuration
 */
public record BrokerIdentity(
        int brokerId,
        UUID incarnationId,
        List<Endpoint> endpoints,
        Optional<String> rack,
        String softwareVersion,
        ReplicaLimits limits,
        TopicDefaults topicDefaults) {
    public BrokerIdentity {
        endpoints = List.copyOf(endpoints);
    }
}
