// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the leader on this broker from which a follower wants to replicate, by partition and leader
 * epoch.
 */
public interface ReplicationSources {
    /** Result of a lookup. */
    sealed interface Lookup {
        record Found(ReplicationSource source) implements Lookup {}

        /** This broker does not lead in that epoch. The error contains the epoch that it knows. */
        record Failed(LogFailure why) implements Lookup {}
    }

    /**
     * Finds the leadership of {@code leaderEpoch}. If this broker does not know that epoch yet,
     * waits for newer metadata, at most 2 s (P14).
     */
    CompletableFuture<Lookup> find(TopicId topicId, int partition, int leaderEpoch);
}
