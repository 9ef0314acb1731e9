// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.BrokerSummary.State;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.ClusterHealth;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.admin.SharedNodeId;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class AilmentsTest {
    private static final ClusterHealth WELL = new ClusterHealth(2, 6, 0, 0, 0, 0, 0);

    private static List<String> ailments(
            OptionalInt controller, ClusterHealth health, BrokerSummary... brokers) {
        return ailments(controller, List.of(0), Optional.empty(), health, brokers);
    }

    private static List<String> ailments(
            OptionalInt controller,
            List<Integer> controllers,
            Optional<QuorumDescription> quorum,
            ClusterHealth health,
            BrokerSummary... brokers) {
        return Ailments.of(
                new ClusterDescription(
                        "id",
                        new MetadataVersion(1, 1),
                        controller,
                        controllers,
                        1,
                        1,
                        List.of(brokers),
                        health),
                quorum);
    }

    private static BrokerSummary broker(State state, boolean readOnly) {
        return new BrokerSummary(4, 1, "h:1", "", state, readOnly, false);
    }

    @Test
    void anOfflineDirectoryIsNamedInsteadOfCatchingUp() {
        BrokerSummary failed =
                new BrokerSummary(
                        4,
                        1,
                        "h:1",
                        "",
                        State.ACTIVE,
                        false,
                        false,
                        3,
                        false,
                        "",
                        "the data directory is offline");
        assertThat(ailments(OptionalInt.of(0), WELL, failed))
                .containsExactly("broker 4: the data directory is offline");
    }

    @Test
    void aDiskThatHangsOnAnotherBrokerIsNamed() {
        QuorumDescription quorum =
                new QuorumDescription(
                        1,
                        0,
                        1,
                        1,
                        1,
                        OptionalLong.empty(),
                        List.of(),
                        List.of(),
                        List.of(4),
                        List.of());
        assertThat(
                        ailments(
                                OptionalInt.of(0),
                                List.of(0),
                                Optional.of(quorum),
                                WELL,
                                broker(State.FENCED, false)))
                .singleElement()
                .asString()
                .contains("broker 4 is fenced", "an fsync hangs");
    }

    @Test
    void aBrokerWithoutItsDiskIsNamedWithTheRemedy() {
        QuorumDescription quorum =
                new QuorumDescription(
                        1,
                        0,
                        1,
                        1,
                        1,
                        OptionalLong.empty(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(4));
        assertThat(
                        ailments(
                                OptionalInt.of(0),
                                List.of(0),
                                Optional.of(quorum),
                                WELL,
                                broker(State.FENCED, false)))
                .singleElement()
                .asString()
                .contains("mount that disk", "cluster replace-disk 4");
    }

    @Test
    void aClusterThatLacksNothingIsHealthy() {
        assertThat(ailments(OptionalInt.of(0), WELL, broker(State.ACTIVE, false))).isEmpty();
    }

    @Test
    void aMoveOrAnOrderlyStopIsNoAilment() {
        ClusterHealth moving = new ClusterHealth(2, 6, 0, 0, 0, 3, 0);

        assertThat(ailments(OptionalInt.of(0), moving, broker(State.SHUTTING_DOWN, false)))
                .isEmpty();
    }

    @Test
    void isNotHealthyBeforeABrokerHasJoined() {
        assertThat(ailments(OptionalInt.of(0), new ClusterHealth(0, 0, 0, 0, 0, 0, 0)))
                .containsExactly(
                        "no broker has joined the cluster yet: it is probably still starting");
    }

    @Test
    void saysEverythingThatIsWrong() {
        ClusterHealth ill = new ClusterHealth(2, 6, 1, 2, 3, 0, 4);

        List<String> found =
                ailments(
                        OptionalInt.empty(),
                        ill,
                        broker(State.FENCED, false),
                        broker(State.ACTIVE, true));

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
        ClusterHealth setBack = new ClusterHealth(2, 6, 0, 0, 0, 0, 0, 1);

        assertThat(ailments(OptionalInt.of(0), setBack, broker(State.ACTIVE, false)))
                .singleElement()
                .asString()
                .startsWith("1 partition whose leader lacks committed records")
                .contains("set back to an earlier state");
    }

    @Test
    void saysThatTwoControllersSurviveNoLoss() {
        BrokerSummary active = broker(State.ACTIVE, false);

        assertThat(ailments(OptionalInt.of(0), List.of(0, 1), Optional.empty(), WELL, active))
                .singleElement()
                .asString()
                .startsWith("only 2 controllers: if one of them fails")
                .contains("add-controller");
        assertThat(ailments(OptionalInt.of(0), List.of(0, 1, 2), Optional.empty(), WELL, active))
                .isEmpty();
    }

    @Test
    void saysWhichControllerIsSilentAndWhichIdIsUsedTwice() {
        QuorumDescription quorum =
                new QuorumDescription(
                        1,
                        0,
                        9,
                        9,
                        9,
                        OptionalLong.empty(),
                        List.of(
                                peer(0, Optional.empty()),
                                peer(2, Optional.of(60)),
                                peer(1, Optional.of(1))),
                        List.of(new SharedNodeId(4, "h:1", "h:2", Duration.ofSeconds(3))));

        assertThat(
                        ailments(
                                OptionalInt.of(0),
                                List.of(0, 1, 2),
                                Optional.of(quorum),
                                WELL,
                                broker(State.ACTIVE, false)))
                .containsExactly(
                        "two running nodes use the id 4, at h:1 and h:2: give each node its own node.id and data.dir",
                        "controller 2 has not answered the active controller for 60 s: the cluster tolerates fewer failures");
    }

    private static QuorumPeer peer(int id, Optional<Integer> silentSeconds) {
        return new QuorumPeer(
                id,
                "directory",
                QuorumPeer.Role.FOLLOWER,
                "h:1",
                "h:1",
                9,
                0,
                silentSeconds.map(Duration::ofSeconds));
    }

    @Test
    void saysWhichBrokerCatchesUp() {
        BrokerSummary behind = new BrokerSummary(4, 1, "h:1", "", State.ACTIVE, false, false, 3);

        assertThat(ailments(OptionalInt.of(0), new ClusterHealth(2, 6, 0, 0, 3, 0, 0), behind))
                .hasSize(2)
                .last()
                .asString()
                .startsWith("broker 4 is catching up: 3 of its replicas are not in sync yet");
    }
}
