// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

/** Names what a node does in its cluster. A node may have both roles. */
public enum NodeRole {
    /** Holds replicas and serves clients. */
    BROKER,
    /** Has a vote on the cluster's metadata. */
    CONTROLLER
}
