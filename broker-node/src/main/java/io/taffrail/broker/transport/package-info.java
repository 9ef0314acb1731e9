// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of the network code that knows no feature. {@code server} is the gRPC server,
 * {@code connection} limits the connections of clients, {@code stream} is the engine of all
 * streams, {@code peer} connects to other nodes, and {@code http} serves metrics and health.
 */
package io.taffrail.broker.transport;
