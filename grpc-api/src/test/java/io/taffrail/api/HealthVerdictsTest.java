// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.BrokerState;
import io.taffrail.api.v1.BrokerSummary;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.HealthVerdict;
import java.util.List;
import org.junit.jupiter.api.Test;

class HealthVerdictsTest {
    private final DescribeClusterResponse.Builder cluster =
            DescribeClusterResponse.newBuilder().setActiveControllerId(0).addControllerIds(0);
    private final BrokerSummary.Builder broker =
            cluster.addBrokersBuilder().setBrokerId(4).setState(BrokerState.BROKER_STATE_ACTIVE);
    private final DescribeQuorumResponse.Builder quorum = DescribeQuorumResponse.newBuilder();

    private List<String> problems() {
        HealthVerdict verdict = HealthVerdicts.of(cluster.build(), quorum.build());
        assertThat(verdict.getHealthy()).isEqualTo(verdict.getProblemsList().isEmpty());
        return verdict.getProblemsList().stream()
                .map(problem -> problem.getSummary() + ": " + problem.getAdvice())
                .toList();
    }

    @Test
    void anOfflineDirectoryIsNamedInsteadOfCatchingUp() {
        broker.setOutOfSyncReplicaCount(3).setDiskProblem("the data directory is offline");

        assertThat(problems()).containsExactly("broker 4: the data directory is offline");
    }

    @Test
    void aDiskThatHangsOnAnotherBrokerIsNamed() {
        broker.setState(BrokerState.BROKER_STATE_FENCED);
        quorum.addSlowDiskBrokerIds(4);

        assertThat(problems())
                .singleElement()
                .asString()
                .contains("broker 4 is fenced", "an fsync hangs");
    }

    @Test
    void aBrokerWithoutItsDiskIsNamedWithTheRemedy() {
        broker.setState(BrokerState.BROKER_STATE_FENCED);
        quorum.addMissingDiskBrokerIds(4);

        assertThat(problems())
                .singleElement()
                .asString()
                .contains("mount that disk", "cluster replace-disk 4");
    }

    @Test
    void aClusterThatLacksNothingIsHealthy() {
        assertThat(problems()).isEmpty();
    }

    @Test
    void aMoveOrAnOrderlyStopIsNoProblem() {
        cluster.getHealthBuilder().setReassigningPartitionCount(3);
        broker.setState(BrokerState.BROKER_STATE_SHUTTING_DOWN);

        assertThat(problems()).isEmpty();
    }

    @Test
    void isNotHealthyBeforeABrokerHasJoined() {
        cluster.clearBrokers();

        assertThat(problems())
                .containsExactly(
                        "no broker has joined the cluster yet: it is probably still starting");
    }

    @Test
    void saysEverythingThatIsWrong() {
        cluster.clearActiveControllerId()
                .getHealthBuilder()
                .setLeaderlessPartitionCount(1)
                .setUnderMinIsrPartitionCount(2)
                .setUnderReplicatedPartitionCount(3)
                .setFaultyReplicaCount(4);
        broker.setState(BrokerState.BROKER_STATE_FENCED).setReadOnly(true);

        List<String> found = problems();

        assertThat(found).hasSize(7);
        assertThat(found.get(0)).contains("no controller is active");
        assertThat(found.get(1)).startsWith("1 partition without a leader");
        assertThat(found.get(2)).startsWith("2 partitions with fewer in-sync replicas");
        assertThat(found.get(3)).startsWith("4 replicas reported");
        assertThat(found.get(4)).startsWith("3 partitions with a replica that is not in sync");
        assertThat(found.get(5)).startsWith("broker 4 is fenced");
        assertThat(found.get(6)).startsWith("broker 4 is read-only");
    }

    @Test
    void saysWhatMayHaveHappenedToALeaderThatLacksCommittedRecords() {
        cluster.getHealthBuilder().setContradictedPartitionCount(1);

        assertThat(problems())
                .singleElement()
                .asString()
                .startsWith("1 partition whose leader lacks committed records")
                .contains("set back to an earlier state");
    }

    @Test
    void saysThatTwoControllersSurviveNoLoss() {
        cluster.addControllerIds(1);
        assertThat(problems())
                .singleElement()
                .asString()
                .startsWith("only 2 controllers: if one of them fails")
                .contains("add-controller");

        cluster.addControllerIds(2);
        assertThat(problems()).isEmpty();
    }

    @Test
    void saysWhichControllerIsSilentAndWhichIdIsUsedTwice() {
        cluster.addControllerIds(1).addControllerIds(2);
        quorum.addPeersBuilder().setNodeId(0);
        quorum.addPeersBuilder().setNodeId(2).getSinceLastContactBuilder().setSeconds(60);
        quorum.addPeersBuilder().setNodeId(1).getSinceLastContactBuilder().setSeconds(1);
        quorum.addSharedNodeIdsBuilder()
                .setNodeId(4)
                .setApiAddress("h:1")
                .setOtherApiAddress("h:2");

        assertThat(problems())
                .containsExactly(
                        "two running nodes use the id 4, at h:1 and h:2: give each node its own node.id and data.dir",
                        "controller 2 has not answered the active controller for 60 s: the cluster tolerates fewer failures");
    }

    @Test
    void saysWhichBrokerCatchesUp() {
        cluster.getHealthBuilder().setUnderReplicatedPartitionCount(3);
        broker.setOutOfSyncReplicaCount(3);

        assertThat(problems())
                .hasSize(2)
                .last()
                .asString()
                .startsWith("broker 4 is catching up: 3 of its replicas are not in sync yet");
    }

    @Test
    void promisesNoProgressWithoutALeader() {
        cluster.getHealthBuilder().setLeaderlessPartitionCount(1).setFaultyReplicaCount(1);
        broker.setOutOfSyncReplicaCount(1);

        List<String> found = problems();

        assertThat(found).hasSize(3).noneMatch(problem -> problem.contains("catching up"));
        assertThat(found.get(1)).contains("once the partition has one");
        assertThat(found.get(2))
                .startsWith("1 of the replicas of broker 4 is not in sync")
                .contains("no leader");
    }
}
