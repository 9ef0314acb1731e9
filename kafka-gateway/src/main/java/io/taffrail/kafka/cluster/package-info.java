// SPDX-License-Identifier: Apache-2.0
/**
 * This package makes the gateway's calls and streams to the brokers, through the public gRPC API
 * and with the token of the Kafka connection. Inside a node they use no socket. {@code
 * PartitionAppendQueue} retries writes, and {@code GatewayFetchCredit} divides the memory for
 * reads. Nothing here knows Kafka's messages.
 */
package io.taffrail.kafka.cluster;
