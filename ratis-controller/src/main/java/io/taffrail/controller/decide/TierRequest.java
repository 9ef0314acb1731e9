// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogDowntime;
import io.taffrail.model.TopicId;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Asks the controller, on behalf of a broker, to change the metadata about tiered storage or
 * backups. A tier is the folder of one topic in the object store. The request is sent inside a
 * {@code MetadataCommand.ChangeTiers}.
 */
public sealed interface TierRequest {
    /** Adoption of a store that all live brokers have found (S13). */
    record AdoptStore(UUID storeId) implements TierRequest {}

    /** Changes that leaders ask for. Each takes effect or not on its own (S3). */
    record Commit(List<TierCommit> commits) implements TierRequest {
        public Commit {
            commits = List.copyOf(commits);
        }
    }

    /** Removal of a retired tier that a broker has found empty (S7). */
    record Forget(TierId tierId) implements TierRequest {}

    /** Report that the deletion of a retired tier has its record in the store (S7). */
    record BeginDeletion(TierId tierId, long retiredMs) implements TierRequest {}

    /**
     * Creation of a topic from manifests (S14).
     *
     * @param wantedReplicas replication factor to which the topic grows, or 0
     * @param downtime time since the last manifest, which does not count for retention (P16)
     * @param partitions state of each partition. Its first leader epoch is that of its manifest
     */
    record Restore(
            String name,
            TopicTier tier,
            SortedMap<String, String> configs,
            int replicationFactor,
            int wantedReplicas,
            Optional<LogDowntime> downtime,
            List<TierState> partitions)
            implements TierRequest {
        public Restore {
            configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
            partitions = List.copyOf(partitions);
        }
    }

    /** Declaration by an operator that the cluster of a topic's latest former tier is gone. */
    record TakeOver(TopicId topicId) implements TierRequest {}

    /** Request about recovery points. */
    record Backup(BackupRequest request) implements TierRequest {}
}
