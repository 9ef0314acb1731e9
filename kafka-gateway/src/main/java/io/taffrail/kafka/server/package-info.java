// SPDX-License-Identifier: Apache-2.0
/**
 * Connections of Kafka's clients: frames, their order, memory and timeouts. Nothing here parses a
 * request.
 */
package io.taffrail.kafka.server;
