// SPDX-License-Identifier: Apache-2.0
/**
 * This package runs the Kafka groups that this gateway coordinates, on one thread and each under a
 * lease of the cluster ({@code LeaseKeeper}). It also knows the other gateways, which clients see
 * as brokers ({@code KafkaBrokerTopology}).
 */
package io.taffrail.kafka.coordinator;
