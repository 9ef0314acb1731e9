// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.LogError;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Awkward histories of one partition, with the rule that each one tests. */
class ElectionTest {
    private static final Map<String, String> PLAIN = Map.of();

    private final History history = new History();

    private void assertLed(OptionalInt leader, List<Integer> isr, List<Integer> elr) {
        PartitionEntry partition = history.partition();
        assertThat(partition.leader()).isEqualTo(leader);
        assertThat(partition.isr()).isEqualTo(isr);
        assertThat(partition.elr()).isEqualTo(elr);
    }

    /** P1, with one replica: the same broker leads again, in another epoch. */
    @Test
    void aNewProcessOfALoneReplicaLeadsInANewEpoch() {
        history.brokers(1).topic(PLAIN, 1);
        int before = history.partition().leaderEpoch();
        history.register(1);
        assertLed(OptionalInt.empty(), List.of(), List.of(1));
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().leaderEpoch()).isGreaterThan(before);
        assertThat(history.partition().recovering()).isFalse();
    }

    @Test
    void theSameProcessKeepsItsEpoch() {
        MetadataCommand.RegisterBroker register =
                History.registration(
                        1,
                        OptionalLong.empty(),
                        OptionalLong.empty(),
                        false,
                        new java.util.UUID(1, 1));
        history.apply(register);
        CommandResult again = history.apply(register);
        assertThat(again.changes()).isEmpty();
        assertThat(again.reply())
                .isEqualTo(new CommandReply.Registered(history.epoch(1).orElseThrow()));
    }

    /**
     * P1: a delayed message of a dead process must not replace the process that registered after
     * it.
     */
    @Test
    void aRegistrationThatComesLateIsToldOfThePresentOne() {
        history.brokers(1).topic(PLAIN, 1);
        OptionalLong known = history.epoch(1);
        MetadataCommand.RegisterBroker late = registration(1, known, 77);
        history.register(1);
        history.unfence(1);
        long present = history.epoch(1).orElseThrow();
        CommandResult decision = history.apply(late);
        assertThat(decision.refusal().orElseThrow().error()).isEqualTo(LogError.STALE_EPOCH);
        assertThat(decision.refusal().orElseThrow().metadata())
                .containsEntry("current_epoch", Long.toString(present));
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        CommandResult again = history.apply(registration(1, OptionalLong.of(present), 77));
        assertThat(again.refusal()).isEmpty();
    }

    private static MetadataCommand.RegisterBroker registration(
            int brokerId, OptionalLong replaces, int incarnation) {
        return History.registration(
                brokerId,
                new MetadataCommand.DirectoryClaim(
                        History.directory(brokerId), replaces, OptionalLong.empty(), false),
                false,
                replaces,
                new java.util.UUID(1, incarnation));
    }

    /** P1: if the old process were not fenced, two processes would append in one epoch. */
    @Test
    void aNewProcessOfTheLeaderGivesLeadershipAway() {
        history.brokers(1, 2, 3).topic(PLAIN, 1, 2, 3);
        history.register(1);
        assertLed(OptionalInt.of(2), List.of(2, 3), List.of());
    }

    @Test
    void theLastMembersToLeaveAreRemembered() {
        history.brokers(1, 2, 3).topic(PLAIN, 1, 2, 3);
        history.fence(1);
        history.fence(2);
        assertLed(OptionalInt.of(3), List.of(3), List.of(2));
        history.fence(3);
        assertLed(OptionalInt.empty(), List.of(), List.of(2, 3));
        history.unfence(1);
        assertLed(OptionalInt.empty(), List.of(), List.of(2, 3));
        history.unfence(2);
        assertLed(OptionalInt.of(2), List.of(2), List.of(3));
    }

    /** P2: an old copy of the disk lacks the records written after the copy. */
    @Test
    void anOldCopyOfADiskCountsAsLost() {
        history.brokers(1).topic(PLAIN, 1);
        history.register(1, OptionalLong.of(0), OptionalLong.empty(), true);
        assertLed(OptionalInt.empty(), List.of(), List.of());
        assertThat(history.partition().replicas().get(0).fault()).isEqualTo(ReplicaFault.LOST);
        history.unfence(1);
        assertThat(history.partition().leader()).isEmpty();
    }

    /**
     * P2: a broker stores its epoch after the registration. A crash in between does not make its
     * disk an old copy.
     */
    @Test
    void aCrashBetweenRegistrationAndItsStoringLosesNothing() {
        history.brokers(1).topic(PLAIN, 1);
        OptionalLong stored = history.epoch(1);
        history.register(1, stored, OptionalLong.empty(), false);
        history.register(1, stored, OptionalLong.empty(), false);
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
    }

    @Test
    void aDiskThatIsNotMountedKeepsTheBrokerOut() {
        history.brokers(1).topic(PLAIN, 1);
        MetadataCommand.RegisterBroker other =
                History.registration(
                        1,
                        OptionalLong.empty(),
                        OptionalLong.empty(),
                        false,
                        new java.util.UUID(9, 9));
        MetadataCommand.RegisterBroker elsewhere =
                new MetadataCommand.RegisterBroker(
                        1,
                        other.incarnationId(),
                        other.endpoints(),
                        other.rack(),
                        List.of(
                                new MetadataCommand.DirectoryClaim(
                                        History.directory(77),
                                        OptionalLong.empty(),
                                        OptionalLong.empty(),
                                        false)),
                        FeatureLevel.MIN,
                        FeatureLevel.MAX,
                        "test",
                        false,
                        OptionalLong.empty());
        CommandResult decision = history.apply(elsewhere);
        assertThat(decision.refusal().orElseThrow().message()).contains("mount that disk");
        assertLed(OptionalInt.of(1), List.of(1), List.of());
    }

    @Test
    void aControllerThatLostItsStateRefusesBrokersOfBefore() {
        CommandResult decision =
                history.register(1, OptionalLong.of(500), OptionalLong.empty(), true);
        assertThat(decision.refusal().orElseThrow().message()).contains("lost their state");
    }

    /** P21. */
    @Test
    void underFlushOsAPowerCutEndsTheClaimAndACleanStopDoesNot() {
        history.brokers(1).topic(Map.of("flush", "os"), 1);
        history.registerAfterCleanStop(1);
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        history.register(1, history.epoch(1), OptionalLong.empty(), true);
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        history.register(1);
        history.unfence(1);
        assertLed(OptionalInt.empty(), List.of(), List.of());
        assertThat(history.partition().lastKnown()).hasSize(1);
        history.alter(Map.of("recovery", "last-leader"));
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().recovering()).isTrue();
    }

    /** P21: {@code flush=commit} counts for a replica only once it has proven it. */
    @Test
    void aChangeToFlushCommitCountsOnceItIsProven() {
        history.brokers(1).topic(Map.of("flush", "os"), 1);
        history.alter(Map.of("flush", "commit"));
        assertThat(history.partition().replicas().get(0).flushProven()).isFalse();
        history.report(1, ReplicaFault.NONE);
        assertThat(history.partition().replicas().get(0).flushProven()).isTrue();
        history.register(1);
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
    }

    /** P6. */
    @Test
    void aFenceOfAnotherTermOrRegistrationIsVoid() {
        history.brokers(1);
        long epoch = history.epoch(1).orElseThrow();
        history.apply(new MetadataCommand.FenceBroker(1, epoch, history.term() - 1));
        history.apply(new MetadataCommand.FenceBroker(1, epoch - 1, history.term()));
        assertThat(history.isFenced(1)).isFalse();
        history.fence(1);
        assertThat(history.isFenced(1)).isTrue();
    }

    /** P8: a system that reads min ISR and ISR at different times fails in this history. */
    @Test
    void aShrinkThatRacesWithAHigherMinimumIsRefused() {
        history.brokers(1, 2).topic(Map.of("min.insync.replicas", "1"), 1, 2);
        MetadataCommand.Proposal shrink = history.proposal(history.partition(), 1);
        history.alter(Map.of("min.insync.replicas", "2"));
        assertThat(history.propose(shrink).refusal().orElseThrow().error())
                .isEqualTo(LogError.STALE_EPOCH);
        assertThat(history.partition().effectiveMinIsr()).isEqualTo(2);
    }

    @Test
    void aChangeOfTheMinimumForgetsTheElrOnceTheIsrIsLargeEnough() {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.fence(2);
        assertLed(OptionalInt.of(1), List.of(1), List.of(2));
        history.alter(Map.of("min.insync.replicas", "1"));
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        history.fence(1);
        history.alter(Map.of("min.insync.replicas", "2"));
        assertLed(OptionalInt.empty(), List.of(), List.of(1));
    }

    /** P8: the disk of the only member in sync may be lost already. */
    @Test
    void theElrIsNotForgottenWhileNothingCanBeCommitted() {
        history.brokers(1, 2, 3).topic(Map.of("min.insync.replicas", "3"), 1, 2, 3);
        history.fence(2);
        history.fence(3);
        assertLed(OptionalInt.of(1), List.of(1), List.of(2, 3));
        history.alter(Map.of("min.insync.replicas", "2"));
        assertLed(OptionalInt.of(1), List.of(1), List.of(2, 3));
        history.report(1, ReplicaFault.LOST);
        assertLed(OptionalInt.empty(), List.of(), List.of(2, 3));
        history.unfence(3);
        assertLed(OptionalInt.of(3), List.of(3), List.of(2));
    }

    /** P9: a leader without connections must not remove the other members. */
    @Test
    void leadershipMovesToThoseWhoCannotReachTheLeader() {
        history.brokers(1, 2, 3).topic(PLAIN, 1, 2, 3);
        MetadataCommand.Proposal alone = history.proposal(history.partition(), 1);
        CommandReply.ProposalOutcome outcome = history.propose(alone, new TreeSet<>(List.of(2, 3)));
        assertThat(outcome.refusal().orElseThrow().error()).isEqualTo(LogError.NOT_LEADER);
        assertLed(OptionalInt.of(2), List.of(1, 2, 3), List.of());
    }

    /** P10. */
    @Test
    void aReadOnlyBrokerLeadsOnlyWhatNoOtherCan() {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.apply(readOnly(1));
        assertLed(OptionalInt.of(2), List.of(1, 2), List.of());
        history.apply(readOnly(2));
        assertLed(OptionalInt.of(2), List.of(1, 2), List.of());
    }

    /** P10. */
    @Test
    void aReadOnlyBrokerJoinsOnlyAnIsrBelowItsMinimum() {
        history.brokers(1, 2, 3).topic(PLAIN, 1, 2, 3);
        history.apply(readOnly(3));
        history.propose(history.proposal(history.partition(), 1, 2));
        assertThat(history.propose(history.proposal(history.partition(), 1, 2, 3)).ineligible())
                .containsExactly(3);
        history.propose(history.proposal(history.partition(), 1));
        assertThat(history.propose(history.proposal(history.partition(), 1, 3)).ineligible())
                .isEmpty();
    }

    private MetadataCommand readOnly(int brokerId) {
        return new MetadataCommand.ChangeBrokerState(
                brokerId,
                history.epoch(brokerId).orElseThrow(),
                true,
                new TreeSet<>(),
                new TreeSet<>());
    }

    /** P10, P18. */
    @Test
    void aFailedDirectoryLosesItsLeadershipsUntilARestart() {
        history.brokers(1, 2).topic(Map.of("min.insync.replicas", "1"), 1, 2);
        history.apply(
                new MetadataCommand.ChangeBrokerState(
                        1,
                        history.epoch(1).orElseThrow(),
                        false,
                        new TreeSet<>(),
                        new TreeSet<>(List.of(History.directory(1)))));
        assertLed(OptionalInt.of(2), List.of(2), List.of());
        assertThat(history.propose(history.proposal(history.partition(), 1, 2)).ineligible())
                .containsExactly(1);
        history.registerAfterCleanStop(1);
        history.unfence(1);
        assertThat(history.propose(history.proposal(history.partition(), 1, 2)).refusal())
                .isEmpty();
    }

    /** P11. */
    @Test
    void controlledShutdownLeavesTheIsrAndTheLastOneIsRemembered() {
        history.brokers(1, 2).topic(Map.of("min.insync.replicas", "1"), 1, 2);
        history.apply(
                new MetadataCommand.BeginControlledShutdown(1, history.epoch(1).orElseThrow()));
        assertLed(OptionalInt.of(2), List.of(2), List.of());
        history.apply(
                new MetadataCommand.BeginControlledShutdown(2, history.epoch(2).orElseThrow()));
        assertLed(OptionalInt.empty(), List.of(), List.of(2));
    }

    @Test
    void aBrokerThatIsMissedWaitsOnlyWhileAnotherCouldTakeItsPlace() {
        history.brokers(1, 2, 3).topic(PLAIN, 1, 2, 3);
        assertThat(ShutdownDecision.isMissedBy(history.state().image(), 1)).isFalse();
        history.propose(history.proposal(history.partition(), 1, 2));
        assertThat(ShutdownDecision.isMissedBy(history.state().image(), 1)).isTrue();
        history.fence(3);
        assertThat(ShutdownDecision.isMissedBy(history.state().image(), 1)).isFalse();
    }

    /** P19. */
    @Test
    void damageMovesLeadershipUnlessNothingElseIsLeft() {
        history.brokers(1, 2).topic(Map.of("min.insync.replicas", "1"), 1, 2);
        assertThat(history.report(1, ReplicaFault.CORRUPT).reply())
                .isEqualTo(new CommandReply.Reported(true));
        assertLed(OptionalInt.of(2), List.of(2), List.of());
        assertThat(history.report(2, ReplicaFault.CORRUPT).reply())
                .isEqualTo(new CommandReply.Reported(false));
        assertLed(OptionalInt.of(2), List.of(2), List.of());
    }

    /** P19, I10: the damaged replica stayed in the ISR only because there was no other member. */
    @Test
    void whoeverIsDamagedCountsOnlyUntilASoundOneIsInSync() {
        history.brokers(1, 2, 3).topic(Map.of("min.insync.replicas", "1"), 1, 2, 3);
        history.propose(history.proposal(history.partition(), 1));
        history.report(1, ReplicaFault.CORRUPT);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        history.propose(history.proposal(history.partition(), 1, 2));
        assertLed(OptionalInt.of(2), List.of(2), List.of());
    }

    @Test
    void aFaultyReplicaJoinsOnceItIsWholeAgain() {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.report(2, ReplicaFault.CORRUPT);
        assertThat(history.propose(history.proposal(history.partition(), 1, 2)).ineligible())
                .containsExactly(2);
        history.report(2, ReplicaFault.NONE);
        history.propose(history.proposal(history.partition(), 1, 2));
        assertLed(OptionalInt.of(1), List.of(1, 2), List.of());
    }

    /**
     * P17: after a power failure of all brokers, each of them may have the only copy of a record.
     */
    @Test
    void suspectsAloneWaitForAllAndElectTheOneThatHasMost() {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.register(1);
        history.register(2);
        assertLed(OptionalInt.empty(), List.of(), List.of(1, 2));
        history.report(1, ReplicaFault.SUSPECT, suspect(4, 100));
        assertLed(OptionalInt.empty(), List.of(), List.of(2));
        history.report(2, ReplicaFault.SUSPECT, suspect(4, 90));
        history.unfence(2);
        assertThat(history.partition().leader()).as("1 may have more").isEmpty();
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().recovering()).isTrue();
        assertThat(history.partition().replicas().get(0).fault()).isEqualTo(ReplicaFault.NONE);
        assertThat(history.state().ledger().suspects()).isEmpty();
    }

    @Test
    void aLoneSuspectIsElectedAndMarked() {
        history.brokers(1).topic(PLAIN, 1);
        history.register(1);
        history.report(1, ReplicaFault.SUSPECT, suspect(0, 5));
        history.unfence(1);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().recovering()).isTrue();
    }

    @Test
    void aSuspectThatLeftTheElrIsElectedWhenTheLastMemberLosesItsLog() {
        leaveSuspectAndLostReplica(history);
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().recovering()).isTrue();
    }

    @Test
    void belowLevelThreeThatSuspectWaitsForAnOperator() {
        History released = new History(FeatureLevel.LAST_SUSPECTS - 1);
        leaveSuspectAndLostReplica(released);
        assertThat(released.partition().leader()).isEmpty();
    }

    private static void leaveSuspectAndLostReplica(History history) {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.register(1);
        history.register(2);
        history.report(1, ReplicaFault.SUSPECT, suspect(4, 100));
        history.unfence(1);
        assertThat(history.partition().leader()).as("2 has everything").isEmpty();
        history.report(2, ReplicaFault.LOST);
    }

    @Test
    void aSuspectThatLostItsLogIsNotElectedForWhatItHad() {
        history.brokers(1, 2).topic(PLAIN, 1, 2);
        history.register(1);
        history.register(2);
        history.report(1, ReplicaFault.SUSPECT, suspect(4, 100));
        history.report(1, ReplicaFault.LOST);
        history.report(2, ReplicaFault.SUSPECT, suspect(4, 90));
        history.unfence(1);
        history.unfence(2);
        assertLed(OptionalInt.of(2), List.of(2), List.of());
    }

    private static MetadataCommand.SuspectLog suspect(int lastEpoch, long logEndOffset) {
        return new MetadataCommand.SuspectLog(OptionalInt.of(lastEpoch), logEndOffset);
    }

    /** P7. */
    @Test
    void aLostReplicaIsElectedOnlyUncleanly() {
        history.brokers(1).topic(PLAIN, 1);
        history.report(1, ReplicaFault.LOST);
        assertLed(OptionalInt.empty(), List.of(), List.of());
        history.alter(Map.of("unclean.leader.election.enable", "true"));
        assertLed(OptionalInt.of(1), List.of(1), List.of());
        assertThat(history.partition().recovering()).isTrue();
        PartitionEntry partition = history.partition();
        MetadataCommand.Proposal proposal = history.proposal(partition, 1);
        history.propose(
                new MetadataCommand.Proposal(
                        proposal.topicId(),
                        0,
                        proposal.leaderEpoch(),
                        proposal.partitionEpoch(),
                        proposal.isr(),
                        true));
        assertThat(history.partition().recovering()).isFalse();
    }
}
