// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Holds for tests that have no queues or groups. */
public final class NoHolds implements RetentionHolds {
    @Override
    public CompletableFuture<Long> ofQueues(PartitionLog log, long expiredEnd) {
        return CompletableFuture.completedFuture(expiredEnd);
    }

    @Override
    public void onNothingExpired(TopicPartition partition) {}

    @Override
    public CompletableFuture<OfGroups> ofGroups(
            PartitionLog log, long expiredEnd, long horizon, Duration retention) {
        return CompletableFuture.completedFuture(new OfGroups(expiredEnd, true));
    }

    @Override
    public Optional<LogFailure> refusalOfAppend(TopicPartition partition) {
        return Optional.empty();
    }
}
