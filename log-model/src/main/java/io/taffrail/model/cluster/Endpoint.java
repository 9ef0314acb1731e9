// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import io.taffrail.model.HostPort;

/**
 * Advertised address of one of a node's services.
 *
 * @param name name of a {@link Kind#KAFKA_LISTENER}; otherwise empty
 */
public record Endpoint(Kind kind, HostPort address, String name) {
    /** Services of a node. */
    public enum Kind {
        /** The gRPC API. */
        API,
        /** Communication of the controllers' Raft group. */
        RAFT,
        /** Metrics and health checks over HTTP. */
        HTTP,
        /** Kafka's protocol at kafka.listen. */
        KAFKA,
        /** Kafka's protocol at an entry of kafka.listeners. */
        KAFKA_LISTENER
    }

    public Endpoint(Kind kind, HostPort address) {
        this(kind, address, "");
    }
}
