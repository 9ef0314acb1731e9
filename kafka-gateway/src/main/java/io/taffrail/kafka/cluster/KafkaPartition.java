// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

/** Partition of a topic, by name. */
public record KafkaPartition(String topic, int number) {}
