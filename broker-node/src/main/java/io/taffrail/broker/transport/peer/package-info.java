// SPDX-License-Identifier: Apache-2.0
/**
 * This package opens and keeps the connections to the other nodes of the cluster, and adapts the
 * futures of gRPC's calls.
 */
package io.taffrail.broker.transport.peer;
