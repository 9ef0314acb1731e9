// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class InDoubtTransactionPartsTest {
    private static final long OLD_WRITER = WriterIds.of(1, 0, 99);
    private static final long NEW_WRITER = WriterIds.of(1, 0, 100);

    private static PartitionEntry electedUncleanlyIn5(int leaderEpoch, PossibleLoss.Cause cause) {
        return new PartitionEntry(
                TopicId.random(),
                0,
                List.of(
                        new ReplicaEntry(
                                1, new DirectoryId(UUID.randomUUID()), true, ReplicaFault.NONE, 1)),
                OptionalInt.of(1),
                leaderEpoch,
                9,
                List.of(1),
                List.of(),
                List.of(),
                1,
                false,
                List.of(),
                List.of(),
                5,
                Optional.of(new PossibleLoss(cause, OptionalLong.empty())),
                0);
    }

    @Test
    void onlyTheLeaderThatFollowsALossDoubtsTheSharesFromBeforeIt() {
        InDoubtTransactionParts first =
                InDoubtTransactionParts.of(
                        electedUncleanlyIn5(5, PossibleLoss.Cause.SHORT_LOG), BackupMetadata.EMPTY);
        InDoubtTransactionParts later =
                InDoubtTransactionParts.of(
                        electedUncleanlyIn5(6, PossibleLoss.Cause.SHORT_LOG), BackupMetadata.EMPTY);

        assertThat(first.contain(NEW_WRITER, 4)).isTrue();
        assertThat(first.contain(NEW_WRITER, 5)).isFalse();
        assertThat(later.contain(NEW_WRITER, 4)).isFalse();
    }

    @Test
    void aPowerFailureAbortsNoPartOfATransaction() {
        assertThat(
                        InDoubtTransactionParts.of(
                                        electedUncleanlyIn5(5, PossibleLoss.Cause.TORN_TAIL),
                                        BackupMetadata.EMPTY)
                                .contain(NEW_WRITER, 4))
                .isFalse();
    }

    @Test
    void aRestoreLeavesTheSharesOfItsWritersToTheirCoordinators() {
        BackupMetadata restored =
                new BackupMetadata(
                        BackupMetadata.EMPTY.attempt(),
                        BackupMetadata.EMPTY.points(),
                        Optional.of(
                                new BackupChange.Origin(
                                        new BackupPoint(UUID.randomUUID(), 1, 1),
                                        100,
                                        false,
                                        OptionalLong.of(2),
                                        false)),
                        BackupMetadata.EMPTY.unfilled(),
                        BackupMetadata.EMPTY.awaited());
        InDoubtTransactionParts doubts =
                InDoubtTransactionParts.of(
                        electedUncleanlyIn5(5, PossibleLoss.Cause.SHORT_LOG), restored);

        assertThat(doubts.contain(OLD_WRITER, 4)).isFalse();
        assertThat(doubts.contain(NEW_WRITER, 4)).isTrue();
    }
}
