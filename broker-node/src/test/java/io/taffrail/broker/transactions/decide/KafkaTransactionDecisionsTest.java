// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupLeaseHandover;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.model.ReportedTransactionPart;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.TierChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KafkaTransactionDecisionsTest {
    private static final long WRITER = WriterIds.of(0, 0, 7);
    private static final String NAME = "copier";

    private final GroupDriver driver = new GroupDriver();
    private PartitionId input;

    @BeforeEach
    void begin() {
        input = new PartitionId(driver.topic("input", 1), 0);
        open(WRITER, NAME);
        driver.ask(
                new KafkaTransactionEvent.Add(
                        WRITER, NAME, List.of(new KafkaTransaction.InGroup(GroupDriver.GROUP))));
    }

    private CoordinatorReply open(long id, String name) {
        return driver.ask(
                new CoordinatorEvent.OpenWriter(
                        id,
                        new WriterOptions(name, name, 0, "", 60_000, Optional.empty(), 0),
                        false,
                        true,
                        OptionalLong.empty()));
    }

    private CoordinatorReply commit() {
        return driver.ask(new KafkaTransactionEvent.End(WRITER, NAME, OptionalInt.of(0), true));
    }

    private GroupPartitionPosition at(long offset) {
        return new GroupPartitionPosition("", input, 0, GroupDriver.at(offset), "");
    }

    /** Stages a position, and returns the marker that commits it. */
    private CoordinatorEvent stage(long offset) {
        driver.ask(
                new KafkaTransactionEvent.Positions(
                        WRITER, GroupDriver.GROUP, List.of(at(offset)), 0, Optional.empty()));
        long grant =
                driver.state
                        .table()
                        .pending()
                        .find(GroupDriver.GROUP, WRITER)
                        .orElseThrow()
                        .grant();
        return new KafkaTransactionEvent.Marker(
                WRITER,
                GroupDriver.GROUP,
                new ReportedTransactionPart(driver.state.leaderEpoch(), OptionalLong.of(grant)),
                true);
    }

    private void restore() {
        driver.change(
                new MetadataChange.TierChanged(
                        new TierChange.BackupChanged(
                                new BackupChange.Origin(
                                        new BackupPoint(UUID.randomUUID(), 1, 1),
                                        1_000,
                                        false,
                                        OptionalLong.of(2),
                                        false))));
    }

    @Test
    void k9AFullCoordinatorRefusesAdditionsButCommits() {
        CoordinatorEvent marker = stage(10);
        driver.room = new CoordinatorMemoryBudget(new GroupLimits(1), 0, 0, 0);

        assertThat(
                        driver.ask(
                                new KafkaTransactionEvent.Add(
                                        WRITER,
                                        NAME,
                                        List.of(new KafkaTransaction.InPartition(input)))))
                .isInstanceOf(CoordinatorReply.Refused.class);
        assertThat(commit()).isInstanceOf(CoordinatorReply.Staged.class);
        driver.ask(marker);
        assertThat(driver.position(input).offset()).isEqualTo(10);
    }

    @Test
    void k10NamesThatAreUsedOnceDoNotLockOutOtherWriters() {
        driver.room = new CoordinatorMemoryBudget(new GroupLimits(400_000), 0, 0, 0);
        for (int checkpoint = 0; checkpoint < 400; checkpoint++) {
            long id = WriterIds.of(0, 0, 100 + checkpoint);
            String name = "flink-0-" + checkpoint;
            List<KafkaTransaction.Participant> output =
                    List.of(new KafkaTransaction.InPartition(input));
            assertThat(open(id, name)).as(name).isInstanceOf(CoordinatorReply.Done.class);
            driver.decide(
                    new KafkaTransactionEvent.Add(id, name, output),
                    new KafkaTransactionEvent.End(id, name, OptionalInt.of(0), true),
                    new KafkaTransactionEvent.Marked(id, name, 0, output));
            driver.nowMs += 5_000;
        }

        assertThat(driver.state.table().writers().all()).hasSizeLessThan(400).containsKey(WRITER);
    }

    @Test
    void k12ARestoreAbortsWhatWasOpen() {
        restore();

        assertThat(commit()).isInstanceOf(CoordinatorReply.Refused.class);
        assertThat(
                        driver.ask(
                                new KafkaTransactionEvent.Inquire(
                                        WRITER,
                                        NAME,
                                        new KafkaTransaction.InGroup(GroupDriver.GROUP),
                                        0)))
                .isEqualTo(new CoordinatorReply.Aborted(true));
    }

    @Test
    void k15AWriterFromBeforeARestoreMayAbortUnlessItIsReplaced() {
        KafkaTransactionEvent.End abort =
                new KafkaTransactionEvent.End(WRITER, NAME, OptionalInt.of(0), false);
        long replaced = WriterIds.of(0, 0, 8);
        open(replaced, "other");
        open(WriterIds.of(0, 0, 9), "other");
        restore();

        assertThat(((CoordinatorReply.Staged) driver.ask(abort)).stage().committed()).isFalse();
        assertThat(commit()).isInstanceOf(CoordinatorReply.Refused.class);
        assertThat(
                        driver.ask(
                                new KafkaTransactionEvent.End(
                                        replaced, "other", OptionalInt.of(0), false)))
                .isInstanceOf(CoordinatorReply.Refused.class);
    }

    @Test
    void k15AWriterThatIsReplacedAfterItsTimeoutLearnsThat() {
        driver.ask(
                new KafkaTransactionEvent.Inquire(
                        WRITER,
                        NAME,
                        new KafkaTransaction.InGroup(GroupDriver.GROUP),
                        Long.MAX_VALUE));
        open(WriterIds.of(0, 0, 8), NAME);

        CoordinatorReply reply =
                driver.ask(new KafkaTransactionEvent.End(WRITER, NAME, OptionalInt.of(0), false));

        assertThat(((CoordinatorReply.Refused) reply).failure().metadata())
                .containsEntry("cause", "REPLACED");
    }

    @Test
    void k15AClosedWriterCannotAbortWhatItHasCommitted() {
        commit();
        restore();

        assertThat(
                        driver.ask(
                                new KafkaTransactionEvent.End(
                                        WRITER, NAME, OptionalInt.of(0), false)))
                .isInstanceOf(CoordinatorReply.Refused.class);
    }

    @Test
    void k12ARestoreFinishesWhatWasDecided() {
        commit();
        restore();

        assertThat(
                        driver.ask(
                                new KafkaTransactionEvent.Inquire(
                                        WRITER,
                                        NAME,
                                        new KafkaTransaction.InGroup(GroupDriver.GROUP),
                                        Long.MAX_VALUE)))
                .isEqualTo(new CoordinatorReply.Aborted(false));
        assertThat(((CoordinatorReply.Staged) commit()).stage().committed()).isTrue();
    }

    @Test
    void theMembersOfARecoveryPointDoNotReturn() {
        GroupLeaseHandover members = new GroupLeaseHandover("members", 45_000, 1);
        LeaseReport report = new LeaseReport("", false, 1, List.of());
        long lease =
                ((CoordinatorReply.Leased)
                                driver.ask(
                                        new CoordinatorEvent.Lease(
                                                GroupDriver.GROUP, "old", 0, false, report)))
                        .number();
        driver.ask(
                new CoordinatorEvent.Lease(
                        GroupDriver.GROUP, "old", lease, false, report, members, 0));
        assertThat(
                        driver.state
                                .table()
                                .group(GroupDriver.GROUP)
                                .orElseThrow()
                                .lease()
                                .orElseThrow()
                                .handover())
                .isEqualTo(members);

        driver.failOver(BackupMetadata.EPOCH_MARGIN);

        assertThat(
                        ((CoordinatorReply.Leased)
                                        driver.ask(
                                                new CoordinatorEvent.Lease(
                                                        GroupDriver.GROUP,
                                                        "new",
                                                        0,
                                                        false,
                                                        report)))
                                .handover()
                                .isEmpty())
                .isTrue();
    }

    @Test
    void aTransactionWithoutAShareTimesOutToo() {
        driver.nowMs += 61_000;
        driver.pass(100);

        assertThat(driver.state.table().writers().find(WRITER).orElseThrow().closedCause())
                .contains("TIMEOUT");
    }

    @Test
    void aLaterCommitOutsideTheTransactionWins() {
        CoordinatorEvent marker = stage(10);
        assertThat(driver.commit(at(20))).isEmpty();
        driver.ask(marker);

        assertThat(driver.position(input).offset()).isEqualTo(20);
    }

    @Test
    void aDeletedPositionDoesNotReturnWithTheMarker() {
        CoordinatorEvent marker = stage(10);
        driver.ask(
                new CoordinatorEvent.DeletePositions(
                        GroupDriver.GROUP, Map.of("input", List.of(0)), 0, false));
        driver.ask(marker);

        assertThat(driver.state.table().claim(GroupDriver.GROUP, input)).isEmpty();
    }

    @Test
    void aGroupWithPendingPositionsDoesNotExpire() {
        stage(10);
        driver.nowMs += GroupDriver.TIMEOUTS.expiryMs() + 1;
        driver.pass(100);

        assertThat(driver.state.table().group(GroupDriver.GROUP)).isPresent();
    }

    @Test
    void k16AnOpenTransactionCannotCommitAfterOneOfItsTopicsIsDeleted() {
        driver.ask(
                new KafkaTransactionEvent.Add(
                        WRITER, NAME, List.of(new KafkaTransaction.InPartition(input))));

        driver.deleteTopic(input.topicId());

        assertThat(commit()).isInstanceOf(CoordinatorReply.Refused.class);
    }

    @Test
    void k16TheDeletionOfAnotherTopicAbortsNothing() {
        driver.ask(
                new KafkaTransactionEvent.Add(
                        WRITER, NAME, List.of(new KafkaTransaction.InPartition(input))));

        driver.deleteTopic(driver.topic("other", 1));

        assertThat(commit()).isInstanceOf(CoordinatorReply.Staged.class);
    }

    @Test
    void k12ACommitOfATransactionThatARestoreHasLostFails() {
        commit();
        driver.ask(
                new KafkaTransactionEvent.Marked(
                        WRITER, NAME, 0, List.of(new KafkaTransaction.InGroup(GroupDriver.GROUP))));
        restore();

        for (OptionalInt number : List.of(OptionalInt.of(5), OptionalInt.empty())) {
            assertThat(driver.ask(new KafkaTransactionEvent.End(WRITER, NAME, number, true)))
                    .isInstanceOf(CoordinatorReply.Refused.class);
        }
    }

    @Test
    void k8APositionThatWasStagedEarlierDoesNotUndoALaterOne() {
        CoordinatorEvent earlier = stage(10);
        long other = WriterIds.of(0, 0, 8);
        open(other, "other");
        driver.ask(
                new KafkaTransactionEvent.Positions(
                        other, GroupDriver.GROUP, List.of(at(20)), 0, Optional.empty()));
        long grant =
                driver.state.table().pending().find(GroupDriver.GROUP, other).orElseThrow().grant();

        driver.ask(
                new KafkaTransactionEvent.Marker(
                        other,
                        GroupDriver.GROUP,
                        new ReportedTransactionPart(
                                driver.state.leaderEpoch(), OptionalLong.of(grant)),
                        true));
        driver.ask(earlier);

        assertThat(driver.position(input).offset()).isEqualTo(20);
    }
}
