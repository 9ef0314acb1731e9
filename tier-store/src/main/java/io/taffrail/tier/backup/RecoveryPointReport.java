// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Holds the result of verifying a recovery point by downloading everything that it needs: what it
 * covers, and which offsets cannot be restored.
 *
 * @param topics number of those with records in the point
 * @param excluded names of the others
 */
public record RecoveryPointReport(
        int topics, int partitions, List<String> excluded, List<RecoveryPointVerifier.Hole> holes) {
    /**
     * Blocks until the index is here and the objects are listed.
     *
     * @param downloads number of pieces that may be in memory at once
     */
    public static CompletableFuture<RecoveryPointReport> of(
            BackupStore backups, BackupPoint point, Executor threads, int downloads)
            throws StoreException {
        List<BackupTopic> topics = backups.index(point).getTopicsList();
        List<String> excluded =
                topics.stream()
                        .filter(topic -> !topic.getPartitions(0).hasLog())
                        .map(BackupTopic::getName)
                        .toList();
        return RecoveryPointVerifier.after(backups, point.clusterId(), threads, downloads)
                .holes(topics, any -> true)
                .thenApply(holes ->
                        new RecoveryPointReport(
                                topics.size() - excluded.size(),
                                RecoveryPointVerifier.Part.of(topics).size(),
                                excluded,
                                holes));
    }
}
