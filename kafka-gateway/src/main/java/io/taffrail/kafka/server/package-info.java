// SPDX-License-Identifier: Apache-2.0
/**
 * This package owns the connections of Kafka's clients: their frames, the order of responses,
 * memory and timeouts. A connection and its gRPC streams belong to one event loop. Nothing here
 * parses a request.
 */
package io.taffrail.kafka.server;
