// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import io.taffrail.model.HostPort;

/** Advertised address of one of a node's services. */
public record Endpoint(Kind kind, HostPort address) {
    /** Services of a node. */
    public enum Kind {
        /** The gRPC API. */
        API,
        /** Communication of the controllers' Raft group. */
        RAFT,
        /** Metrics and health checks over HTTP. */
        HTTP,
        /** Kafka's protocol. */
        KAFKA
    }
}
