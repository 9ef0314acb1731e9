// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

/** Role of a node in its cluster. */
public enum NodeRole {
    /** Holds replicas and serves clients. */
    BROKER,
    /** Has a vote on the cluster's metadata. */
    CONTROLLER
}
