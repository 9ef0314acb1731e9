// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.PossibleLoss.Cause;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that no loss of acknowledged records stays hidden from the operator (I10). */
class LossTest {
    private static final List<MetadataCommand.PartitionSelector> PARTITION =
            List.of(new MetadataCommand.PartitionSelector(History.TOPIC, Optional.empty(), 0));

    private History history = new History();

    private static MetadataCommand.SuspectLog shortened(long end) {
        return new MetadataCommand.SuspectLog(OptionalInt.of(0), end, true);
    }

    private static MetadataCommand.SuspectLog torn(long end) {
        return new MetadataCommand.SuspectLog(OptionalInt.of(0), end);
    }

    /** Restarts the brokers from 1 on together, each with a suspect log. */
    private void restart(MetadataCommand.SuspectLog... logs) {
        for (int id = 1; id <= logs.length; id++) {
            history.register(id);
        }
        for (int id = 1; id <= logs.length; id++) {
            history.report(id, ReplicaFault.SUSPECT, logs[id - 1]);
            history.unfence(id);
        }
    }

    private Optional<LogError> accept() {
        CommandReply.Changed reply =
                (CommandReply.Changed)
                        history.apply(new MetadataCommand.AcceptLoss(PARTITION)).reply();
        return reply.outcomes().get(0).refusal().map(LogFailure::error);
    }

    private void assertMarked(Cause cause, long from) {
        assertThat(history.partition().loss())
                .contains(new PossibleLoss(cause, OptionalLong.of(from)));
    }

    @Test
    void suspectsThatLostDurableBytesWaitForAnOperator() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        restart(shortened(5), shortened(7));
        assertThat(history.partition().leader()).isEmpty();
        restart(torn(5), torn(7));
        assertThat(history.partition().leader()).isEmpty();

        history.fence(2);
        assertThat(accept()).contains(LogError.NO_ELIGIBLE_LEADER);
        history.unfence(2);
        assertThat(accept()).isEmpty();
        assertThat(history.partition().leader()).hasValue(2);
        assertThat(history.partition().loss()).isEmpty();
    }

    @Test
    void anOperatorMayChooseTheShorterSuspect() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        restart(shortened(5), shortened(7));
        history.apply(new MetadataCommand.ElectLeaders(true, PARTITION, OptionalInt.of(1)));
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(history.partition().loss()).isEmpty();
    }

    @Test
    void aMemberWithOnlyATornTailNeedsNoOperator() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        restart(shortened(5), torn(7));
        assertThat(history.partition().leader()).hasValue(2);
        assertMarked(Cause.TORN_TAIL, 7);
    }

    @Test
    void theMarkStaysUntilAnOperatorAcceptsIt() {
        history.brokers(1).topic(Map.of("recovery", "last-leader"), 1);
        restart(shortened(5));
        restart(torn(9));
        restart(shortened(12));
        assertMarked(Cause.SHORT_LOG, 5);

        int epoch = history.partition().leaderEpoch();
        assertThat(accept()).isEmpty();
        assertThat(history.partition().loss()).isEmpty();
        assertThat(history.partition().leaderEpoch()).isEqualTo(epoch);
    }

    @ParameterizedTest
    @CsvSource({"recovery,last-leader", "unclean.leader.election.enable,true"})
    void anAutomaticUncleanElectionLeavesAMark(String key, String value) {
        history.brokers(1).topic(Map.of("flush", "os", key, value), 1).brokers(1);
        assertThat(history.partition().loss()).contains(new PossibleLoss(Cause.UNCLEAN_ELECTION));
    }

    @ParameterizedTest
    @CsvSource({"os,true", "commit,false"})
    void theLastFailedDiskLeavesAMarkUnlessItWasForced(String flush, boolean marked) {
        history.brokers(1).topic(Map.of("flush", flush), 1);
        history.apply(
                new MetadataCommand.ChangeBrokerState(
                        1,
                        history.epoch(1).orElseThrow(),
                        false,
                        new TreeSet<>(),
                        new TreeSet<>(List.of(History.directory(1)))));
        history.register(1, history.epoch(1), OptionalLong.empty(), true);
        assertThat(history.partition().loss().isPresent()).isEqualTo(marked);
    }

    @Test
    void anHeirFromOutsideIsrAndElrLeavesAMark() {
        history.brokers(1, 2).topic(Map.of("min.insync.replicas", "1"), 1, 2).brokers(2);
        history.report(2, ReplicaFault.CONTRADICTS);
        history.report(1, ReplicaFault.SUSPECT);
        assertThat(history.partition().leader()).hasValue(2);
        assertThat(history.partition().loss()).isPresent();
    }

    @Test
    void laterDamageDoesNotHideTheLossOfAWaitingSuspect() {
        history.brokers(1).topic(Map.of(), 1);
        restart(shortened(5));
        history.report(1, ReplicaFault.CORRUPT, torn(5));
        assertMarked(Cause.SHORT_LOG, 5);
    }

    @Test
    void aCopyOfAShortLogDoesNotHideTheLoss() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        history.report(2, ReplicaFault.CORRUPT, shortened(3));
        assertThat(history.partition().loss()).isEmpty();
        history.report(1, ReplicaFault.CORRUPT, shortened(5));
        history.report(2, ReplicaFault.NONE);
        history.propose(history.proposal(history.partition(), 1, 2));
        assertThat(history.partition().leader()).hasValue(2);
        assertMarked(Cause.SHORT_LOG, 5);
    }

    @Test
    void aStartingBrokerReportsLostBytesAlsoIfItMissedAnEpoch() {
        history.brokers(1, 2).topic(Map.of(), 1, 2).register(2);
        int known = history.partition().leaderEpoch();
        history.fence(1);
        history.apply(
                new MetadataCommand.ReportReplica(
                        history.topicId(),
                        0,
                        known,
                        2,
                        history.epoch(2).orElseThrow(),
                        ReplicaFault.SUSPECT,
                        shortened(5)));
        history.unfence(2);
        assertThat(history.partition().leader()).isEmpty();
    }

    @Test
    void anOperatorAcceptsThatAllLogsAreLostButNotWhileOneMayReturn() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        history.fence(2);
        history.report(1, ReplicaFault.LOST);
        var _ = accept();
        assertThat(history.partition().leader()).isEmpty();

        history.report(2, ReplicaFault.LOST);
        assertThat(accept()).isEmpty();
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(history.partition().loss()).isEmpty();
    }

    @Test
    void aDamagedLeaderGetsOneUncleanEpochToRemoveItsDamage() {
        history.brokers(1).topic(Map.of(), 1).report(1, ReplicaFault.CORRUPT);
        assertThat(accept()).isEmpty();
        PartitionEntry after = history.partition();
        assertThat(after.isInSalvageEpoch()).isTrue();
        assertThat(after.uncleanEpoch()).isEqualTo(1);
        assertThat(accept()).isEmpty();
        assertThat(history.partition()).isEqualTo(after);
    }

    @Test
    void belowItsLevelTheControllerDecidesAsTheReleasedBuild() {
        history = new History(FeatureLevel.LOSSES - 1);
        history.brokers(1).topic(Map.of(), 1);
        restart(shortened(5));
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(history.partition().loss()).isEmpty();
        assertThat(history.apply(new MetadataCommand.AcceptLoss(PARTITION)).refusal()).isPresent();
    }
}
