// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaBackups;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.PendingRestoreRange;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Tracks the replicas that are being restored from a backup. They download their records from a
 * recovery point, and neither lead nor follow until that is done (B13). Belongs to the metadata
 * thread.
 */
final class ReplicaRestores {
    private final ReplicaBackups.Filler filler;
    private final Consumer<LocalReplica> onEnd;
    private final Map<LocalReplica, Fill> fills = new HashMap<>();

    private record Fill(
            PartitionLog log,
            PendingRestoreRange range,
            AtomicBoolean isWanted,
            CompletableFuture<Void> ended) {}

    /**
     * @param onEnd called on any thread when a replica can take its next step
     */
    ReplicaRestores(ReplicaBackups.Filler filler, Consumer<LocalReplica> onEnd) {
        this.filler = filler;
        this.onEnd = onEnd;
    }

    /** Returns the records that a log must fetch, or empty if it has them. */
    static Optional<PendingRestoreRange> lackOf(PartitionLog log, MetadataImage image) {
        return rangeOf(log, image)
                .filter(range -> !range.isMetBy(log.logStartOffset(), log.logEndOffset()));
    }

    private static Optional<PendingRestoreRange> rangeOf(PartitionLog log, MetadataImage image) {
        return image.tiers()
                .backups()
                .unfilledOf(log.partition().topicId(), log.partition().partition());
    }

    /** Returns whether a fill may still change the log. Asks it to end if it is outdated. */
    boolean isRunning(LocalReplica replica, PartitionLog log, MetadataImage image) {
        Fill fill = fills.get(replica);
        if (fill == null || fill.ended.isDone()) {
            fills.remove(replica);
            return false;
        }
        if (!fill.log.equals(log) || !rangeOf(log, image).equals(Optional.of(fill.range))) {
            fill.isWanted.set(false);
        }
        return true;
    }

    void start(LocalReplica replica, PartitionLog log, PendingRestoreRange range) {
        AtomicBoolean isWanted = new AtomicBoolean(true);
        CompletableFuture<Void> ended = filler.fill(log, range, isWanted::get);
        fills.put(replica, new Fill(log, range, isWanted, ended));
        var _ = ended.thenRun(() -> onEnd.accept(replica));
    }

    void forget(LocalReplica replica) {
        Optional.ofNullable(fills.remove(replica)).ifPresent(fill -> fill.isWanted.set(false));
    }
}
