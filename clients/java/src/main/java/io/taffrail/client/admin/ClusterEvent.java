// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.TopicId;
import java.util.OptionalInt;

/** Change in the cluster. Each event has the complete new state of the item that changed. */
public sealed interface ClusterEvent {
    /** Event for a broker that was registered or has changed. */
    record BrokerChanged(BrokerSummary broker) implements ClusterEvent {}

    /** Event for a broker that was unregistered. */
    record BrokerRemoved(int brokerId) implements ClusterEvent {}

    /** Event for a topic that was created or has changed. */
    record TopicChanged(TopicSummary topic) implements ClusterEvent {}

    /** Event for a topic that was deleted. */
    record TopicDeleted(TopicSummary topic) implements ClusterEvent {}

    /**
     * Event for a partition that was created or has changed. The description has no offsets and no
     * progress of replicas.
     */
    record PartitionChanged(String topic, TopicId topicId, PartitionDescription partition)
            implements ClusterEvent {}

    /**
     * Event for a change of the active controller.
     *
     * @param activeControllerId node id; empty if no active controller is known
     * @param term current Raft term of the controllers
     */
    record ControllerChanged(OptionalInt activeControllerId, long term) implements ClusterEvent {}
}
