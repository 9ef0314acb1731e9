// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

/** Identifies a partition by the name of its topic and its number, as Kafka's requests do. */
public record KafkaPartition(String topic, int number) {}
