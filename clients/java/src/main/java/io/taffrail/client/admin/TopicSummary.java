// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.TopicId;

/**
 * Summary of a topic.
 *
 * @param replicationFactor number of replicas that each partition should have
 * @param internal whether the topic is one of Taffrail's internal ones
 */
public record TopicSummary(
        String topic,
        TopicId topicId,
        int partitionCount,
        int replicationFactor,
        boolean internal) {}
