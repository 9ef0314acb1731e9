// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.model.TopicPartition;

/**
 * Partition that this broker leads, in one leader epoch, as the streams to its followers see it.
 * Ends with that epoch. Thread-safe.
 */
public interface ReplicationSource {
    TopicPartition partition();

    int leaderEpoch();

    /** Returns the queues in which all work waits that may block on the log. */
    LogQueues queues();

    /**
     * Answers an open request. An accepted one ends the follower's earlier subscription, and sets
     * its acknowledged offset. May read the disk under the lock of the log.
     */
    FollowerOpenOutcome open(FollowerOpenRequest open);

    /**
     * Subscribes to changes of the log end, the high watermark and the log start, and to the end of
     * subscriptions and of the leadership. One call of {@code listener} may cover several changes,
     * but a call always follows the last one. The listener must not block, and may be called on any
     * thread.
     */
    ListenerRegistration subscribeReplication(Runnable listener);
}
