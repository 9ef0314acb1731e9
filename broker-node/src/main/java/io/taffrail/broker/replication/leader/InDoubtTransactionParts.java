// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.tier.BackupMetadata;

/**
 * Identifies the open parts of Kafka transactions whose marker a new leader may lack, because its
 * partition may have lost records (K11). A part is the records of one transaction in one partition.
 * The writer's next transaction would commit or abort these records with its own, so the leader
 * aborts them.
 *
 * @param lossEpoch leader epoch before which they began, or 0 if there are none
 * @param firstProducerId lowest number of their writers
 */
public record InDoubtTransactionParts(int lossEpoch, long firstProducerId) {
    /**
     * Returns the doubts of the leadership that begins. Two kinds of unclean election cause none.
     * After a torn tail, which any power failure leaves, the leader has all that it acknowledged.
     * And the restore of a cluster takes the coordinators back to the same instant, and closes
     * their writers (K12).
     */
    public static InDoubtTransactionParts of(PartitionEntry partition, BackupMetadata backups) {
        boolean followsLoss =
                partition.leaderEpoch() == partition.uncleanEpoch()
                        || partition.recovering()
                        || backups.unfilledOf(partition.topicId(), partition.partition())
                                .isPresent();
        boolean isTornTail =
                partition.salvageEpoch() != partition.leaderEpoch()
                        && partition
                                .loss()
                                .filter(loss -> loss.cause() == PossibleLoss.Cause.TORN_TAIL)
                                .isPresent();
        return new InDoubtTransactionParts(
                followsLoss && !isTornTail ? partition.uncleanEpoch() : 0,
                backups.firstProducerId());
    }

    boolean contain(long writerId, int firstEpoch) {
        return firstEpoch < lossEpoch && WriterIds.numberOf(writerId) >= firstProducerId;
    }
}
