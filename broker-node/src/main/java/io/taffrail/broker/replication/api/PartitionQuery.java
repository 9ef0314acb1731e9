// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Partition as a client names it.
 *
 * @param topicId id of the topic, if the client knows it; another topic with the same name does not
 *     match (KIP-516)
 * @param leaderEpoch newest leader epoch that the client knows (KIP-320)
 */
public record PartitionQuery(
        String topic, int partition, Optional<TopicId> topicId, OptionalInt leaderEpoch) {}
