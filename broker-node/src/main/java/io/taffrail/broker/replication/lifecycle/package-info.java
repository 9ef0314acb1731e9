// SPDX-License-Identifier: Apache-2.0
/**
 * This package tells the active controller about this broker: its registration, its heartbeats, the
 * faults of its replicas, its proposals to change an ISR, and its leaving. It also checks that the
 * other brokers can reach this one ({@code PeerReachabilityCheck}).
 */
package io.taffrail.broker.replication.lifecycle;
