// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles Kafka's requests about topics and the cluster: Metadata, the creation and
 * deletion of topics, their settings, elections and reassignments. {@code TopicConfigs} shows the
 * settings of a topic as Kafka's clients expect them.
 */
package io.taffrail.kafka.protocol.admin;
