// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Leaders whose log is an old copy, and replicas with committed records that these leaders lack
 * (I6).
 */
class ContradictionTest {
    private History history;

    @BeforeEach
    void begin() {
        stopAndStartAgain(FeatureLevel.MAX, 3, 2);
    }

    /**
     * Stops all brokers, broker 1 last, and starts them again, broker 1 first. It leads alone, and
     * the others follow.
     */
    private void stopAndStartAgain(int featureLevel, int first, int second) {
        history = new History(featureLevel);
        history.brokers(1, 2, 3).topic(Map.of(), 1, 2, 3);
        history.fence(first);
        history.fence(second);
        history.fence(1);
        history.unfence(1);
        history.unfence(2);
        history.unfence(3);
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(history.partition().isr()).containsExactly(1);
        assertThat(history.partition().elr()).containsExactly(second);
    }

    @Test
    void theReplicaThatHoldsTheRecordsLeadsOnceTheLeaderYields() {
        int before = history.partition().leaderEpoch();
        history.report(3, ReplicaFault.CONTRADICTS);
        assertThat(history.partition().leader()).as("the leader judges first").hasValue(1);
        assertThat(fault(3)).isEqualTo(ReplicaFault.CONTRADICTS);
        history.report(1, ReplicaFault.SUSPECT);
        PartitionEntry after = history.partition();
        assertThat(after.leader()).hasValue(3);
        assertThat(after.leaderEpoch()).isEqualTo(before + 1);
        assertThat(after.isr()).containsExactly(3);
        assertThat(after.elr()).as("others were compared with the old copy").isEmpty();
        assertThat(after.recovering()).isFalse();
        assertThat(after.uncleanEpoch()).as("others may still hold more").isZero();
        assertThat(fault(3)).isEqualTo(ReplicaFault.NONE);
        assertThat(fault(1)).isEqualTo(ReplicaFault.SUSPECT);
    }

    /** The broker that stopped first may lack what the others committed after that. */
    @Test
    void ofTwoThatContradictTheOneThatIsKnownToBeCompleteLeads() {
        stopAndStartAgain(FeatureLevel.MAX, 2, 3);
        history.report(2, ReplicaFault.CONTRADICTS);
        history.report(3, ReplicaFault.CONTRADICTS);
        history.report(1, ReplicaFault.SUSPECT);
        assertThat(history.partition().leader()).hasValue(3);
    }

    @Test
    void theLeaderStaysWhileNoReplicaThatContradictsItIsAlive() {
        history.report(3, ReplicaFault.CONTRADICTS);
        history.fence(3);
        history.report(1, ReplicaFault.SUSPECT);
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(fault(1)).isEqualTo(ReplicaFault.NONE);
    }

    @Test
    void aReplicaThatContradictsKeepsItsClaim() {
        history.report(2, ReplicaFault.CONTRADICTS);
        assertThat(history.partition().elr()).containsExactly(2);
        history.fence(1);
        assertThat(history.partition().leader()).hasValue(2);
        assertThat(history.partition().recovering()).isFalse();
        assertThat(fault(2)).isEqualTo(ReplicaFault.NONE);
    }

    @Test
    void anOperatorDecidesWhoseRecordsStay() {
        history.report(3, ReplicaFault.CONTRADICTS);
        elect(false, 3);
        assertThat(history.partition().leader()).as("a clean election").hasValue(1);
        elect(true, 3);
        assertThat(history.partition().leader()).hasValue(3);
        assertThat(history.partition().uncleanEpoch()).isEqualTo(history.partition().leaderEpoch());
    }

    /** No new epoch begins, but the followers may now truncate their logs. */
    @Test
    void anOperatorMayDecideForTheLeader() {
        history.report(3, ReplicaFault.CONTRADICTS);
        elect(true, 1);
        assertThat(history.partition().leader()).hasValue(1);
        assertThat(history.partition().isr()).containsExactly(1);
        assertThat(history.partition().uncleanEpoch())
                .isEqualTo(history.partition().leaderEpoch())
                .isPositive();
        assertThat(history.partition().isContradicted()).isFalse();
    }

    /** A replica may come back many epochs later. */
    @Test
    void theLastUncleanEpochIsRememberedThroughCleanElections() {
        history.report(3, ReplicaFault.CONTRADICTS);
        elect(true, 3);
        int unclean = history.partition().leaderEpoch();
        history.fence(3);
        history.unfence(3);
        assertThat(history.partition().leaderEpoch()).isGreaterThan(unclean);
        assertThat(history.partition().uncleanEpoch()).isEqualTo(unclean);
    }

    /** The replica may have everything that the new leader has. */
    @Test
    void noReplicaContradictsALeaderThatItDidNotReport() {
        history.report(2, ReplicaFault.CONTRADICTS);
        history.report(3, ReplicaFault.CONTRADICTS);
        history.report(1, ReplicaFault.SUSPECT);
        assertThat(history.partition().leader()).hasValue(2);
        assertThat(history.partition().isContradicted()).isFalse();
        history.report(3, ReplicaFault.CONTRADICTS);
        assertThat(fault(3)).isEqualTo(ReplicaFault.CONTRADICTS);
        history.fence(2);
        assertThat(history.partition().leader()).isEmpty();
        assertThat(history.partition().isContradicted()).isFalse();
    }

    /**
     * If another replica were elected, the records that the operator wants to keep would be lost.
     */
    @Test
    void onlyTheReplicaThatTheOperatorNamesIsElected() {
        history.alter(Map.of("recovery", "last-leader"));
        history.report(3, ReplicaFault.CONTRADICTS);
        history.fence(3);
        PartitionEntry before = history.partition();
        assertThat(elect(true, OptionalInt.of(3)).refusal()).isPresent();
        assertThat(elect(true, OptionalInt.empty()).refusal()).isPresent();
        assertThat(history.partition()).as("nothing has changed").isEqualTo(before);
        history.unfence(3);
        assertThat(elect(true, OptionalInt.of(3)).refusal()).isEmpty();
        assertThat(history.partition().leader()).hasValue(3);
    }

    private ReplicaFault fault(int brokerId) {
        return history.partition().replicaOn(brokerId).orElseThrow().fault();
    }

    /** Controllers of the released build read this fault as a damaged log, and may vote too. */
    @Test
    void beforeItsFeatureLevelTheReportCountsAsThatOfADamagedLog() {
        stopAndStartAgain(FeatureLevel.MIN, 3, 2);
        history.report(3, ReplicaFault.CONTRADICTS);
        assertThat(fault(3)).isEqualTo(ReplicaFault.CORRUPT);
        history.report(2, ReplicaFault.CONTRADICTS);
        assertThat(fault(2)).isEqualTo(ReplicaFault.CORRUPT);
        assertThat(history.partition().elr()).isEmpty();
    }

    /** The released build ignores a requested leader that cannot lead. */
    @Test
    void beforeItsFeatureLevelAnUncleanElectionTakesAnotherLeader() {
        electOneThatIsFenced();
        assertThat(history.partition().leader()).isEmpty();
        stopAndStartAgain(FeatureLevel.MIN, 3, 2);
        electOneThatIsFenced();
        assertThat(history.partition().leader()).hasValue(3);
    }

    private void electOneThatIsFenced() {
        history.alter(Map.of("min.insync.replicas", "1"));
        history.fence(2);
        history.fence(1);
        assertThat(history.partition().leader()).isEmpty();
        elect(true, 2);
    }

    private void elect(boolean unclean, int leader) {
        var _ = elect(unclean, OptionalInt.of(leader));
    }

    private CommandReply.PartitionOutcome elect(boolean unclean, OptionalInt leader) {
        CommandResult decision =
                history.apply(
                        new MetadataCommand.ElectLeaders(
                                unclean,
                                List.of(
                                        new MetadataCommand.PartitionSelector(
                                                History.TOPIC, Optional.of(history.topicId()), 0)),
                                leader));
        return ((CommandReply.Changed) decision.reply()).outcomes().get(0);
    }
}
