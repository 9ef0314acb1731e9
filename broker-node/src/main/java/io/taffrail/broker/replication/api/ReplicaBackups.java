// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.tier.PendingRestoreRange;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Holds what a broker's replicas need for backups and restores: the {@link CommitHold} that pauses
 * their commits, and the source of the records of restored partitions.
 */
public record ReplicaBackups(CommitHold hold, Filler filler) {
    /** Source of the records of restored partitions (B13). */
    @FunctionalInterface
    public interface Filler {
        /**
         * Appends what a log lacks, and tries again after failures. Completes when the log is whole
         * and durable, or when it is no longer wanted and no longer changed. Never fails.
         */
        CompletableFuture<Void> fill(
                PartitionLog log, PendingRestoreRange range, BooleanSupplier isWanted);
    }
}
