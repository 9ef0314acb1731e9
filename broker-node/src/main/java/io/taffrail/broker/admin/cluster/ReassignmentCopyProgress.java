// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.internal.v1.FollowerProgress;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.Optional;

/**
 * Holds how far a partition's reassignment has got, in bytes, summed over all replicas that it
 * adds.
 *
 * @param copiedBytes bytes that the new replicas have
 * @param remainingBytes bytes that they lack
 */
record ReassignmentCopyProgress(long copiedBytes, long remainingBytes) {
    /**
     * Returns the progress according to the partition's leader. A replica that does not follow yet
     * lacks the whole log.
     */
    static ReassignmentCopyProgress of(PartitionEntry partition, PartitionProgress progress) {
        long copied = 0;
        long remaining = 0;
        for (int brokerId : partition.adding()) {
            long lacks = lackingBytes(progress, brokerId);
            remaining += lacks;
            copied += progress.getLogBytes() - lacks;
        }
        return new ReassignmentCopyProgress(copied, remaining);
    }

    static long lackingBytes(PartitionProgress progress, int brokerId) {
        long lag =
                follower(progress, brokerId)
                        .map(FollowerProgress::getLagBytes)
                        .orElse(progress.getLogBytes());
        return Math.min(lag, progress.getLogBytes());
    }

    private static Optional<FollowerProgress> follower(PartitionProgress progress, int brokerId) {
        return progress.getFollowersList().stream()
                .filter(follower -> follower.getBrokerId() == brokerId)
                .findFirst();
    }
}
