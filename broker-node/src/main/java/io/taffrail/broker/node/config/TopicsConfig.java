// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.config.TopicDefaults;

/**
 * Defaults for topics.
 *
 * @param defaults default values of topic settings
 * @param partitions number of partitions of a new topic, from 1
 * @param replicationFactor number of replicas of each partition of a new topic; 0: three, or the
 *     number of brokers if there are fewer
 */
public record TopicsConfig(TopicDefaults defaults, int partitions, int replicationFactor) {}
