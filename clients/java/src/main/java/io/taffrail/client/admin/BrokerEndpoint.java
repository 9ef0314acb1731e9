// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Address of one of a node's services.
 *
 * @param address advertised address, {@code host:port}
 */
public record BrokerEndpoint(Kind kind, String address) {
    /** Services of a node. */
    public enum Kind {
        UNKNOWN,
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
