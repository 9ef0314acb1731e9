// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles Kafka's requests about consumer groups and their offsets. {@code
 * kafka.coordinator} runs the groups, and {@code kafka.group} decides their rebalances.
 */
package io.taffrail.kafka.protocol.groups;
