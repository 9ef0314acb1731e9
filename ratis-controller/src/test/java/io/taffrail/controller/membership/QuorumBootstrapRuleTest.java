// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests P5 from the view of controller 1 of three. */
class QuorumBootstrapRuleTest {
    private static final FormedQuorum GROUP = FormedQuorum.of(List.of(peer(1), peer(2), peer(3)));
    private static final List<String> LIST = List.of("1", "2", "3");

    private static RaftPeerName peer(int nodeId) {
        return new RaftPeerName(nodeId, new DirectoryId(new UUID(0, nodeId)));
    }

    private static RaftPeerName otherDisk(int nodeId) {
        return new RaftPeerName(nodeId, new DirectoryId(new UUID(1, nodeId)));
    }

    private static ControllerIntroduction empty(RaftPeerName name) {
        return says(name, Optional.empty(), false);
    }

    private static ControllerIntroduction wrote(RaftPeerName name, FormedQuorum group) {
        return says(name, Optional.of(group), false);
    }

    private static ControllerIntroduction runs(RaftPeerName name, FormedQuorum group) {
        return says(name, Optional.of(group), true);
    }

    private static ControllerIntroduction says(
            RaftPeerName name, Optional<FormedQuorum> written, boolean running) {
        HostPort address = new HostPort("c" + name.nodeId(), 1);
        return new ControllerIntroduction(
                new QuorumVoter(name, address, address),
                LIST,
                written,
                running,
                running ? new QuorumConfiguration(1, GROUP.names()) : QuorumConfiguration.NONE,
                new NodeSoftware(name.nodeId(), FeatureLevel.MAX, "test"));
    }

    @Test
    void aControllerNeitherFormsNorJoinsAGroupWithAVersionBefore11() {
        for (ControllerIntroduction other : List.of(empty(peer(2)), runs(peer(2), GROUP))) {
            ControllerIntroduction old =
                    new ControllerIntroduction(
                            other.self(),
                            other.controllers(),
                            other.written(),
                            other.running(),
                            other.configuration(),
                            new NodeSoftware(2, 4, "1.0.0"));
            assertThat(next(empty(otherDisk(1)), old))
                    .isInstanceOfSatisfying(
                            QuorumBootstrapStep.Stop.class,
                            stop ->
                                    assertThat(stop.why())
                                            .contains(
                                                    "controller 2 runs a version before 1.1",
                                                    "stop all nodes"));
        }
    }

    private static QuorumBootstrapStep next(
            ControllerIntroduction self, ControllerIntroduction... others) {
        return next(Optional.empty(), self, others);
    }

    private static QuorumBootstrapStep next(
            Optional<String> belongsTo,
            ControllerIntroduction self,
            ControllerIntroduction... others) {
        SortedMap<Integer, ControllerPeer> listed = new TreeMap<>();
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            HostPort address = new HostPort("c" + nodeId, 1);
            listed.put(nodeId, new ControllerPeer(nodeId, address, address));
        }
        Map<Integer, ControllerIntroduction> heard = new TreeMap<>();
        for (ControllerIntroduction other : others) {
            heard.put(other.name().nodeId(), other);
        }
        return new QuorumBootstrapRule(belongsTo, listed).next(self, heard);
    }

    @Test
    void writesDownOnceAllAreThereAndEmpty() {
        assertThat(next(empty(peer(1)), empty(peer(2))))
                .isEqualTo(new QuorumBootstrapStep.Await(List.of("controller 3 is not reachable")));
        QuorumBootstrapStep step = next(empty(peer(1)), empty(peer(2)), wrote(peer(3), GROUP));
        assertThat(step).isInstanceOf(QuorumBootstrapStep.Write.class);
        assertThat(((QuorumBootstrapStep.Write) step).formation().group()).isEqualTo(GROUP);
    }

    @Test
    void startsOnceAllHaveWrittenTheSame() {
        ControllerIntroduction self = wrote(peer(1), GROUP);
        assertThat(next(self, wrote(peer(2), GROUP), empty(peer(3))))
                .isInstanceOf(QuorumBootstrapStep.Await.class);
        assertThat(next(self, wrote(peer(2), GROUP))).isInstanceOf(QuorumBootstrapStep.Await.class);
        assertThat(next(self, runs(peer(2), GROUP), wrote(peer(3), GROUP)))
                .isEqualTo(new QuorumBootstrapStep.Start());
    }

    @Test
    void stopsWhereADiskWasReplacedMeanwhile() {
        assertThat(next(wrote(peer(1), GROUP), wrote(peer(2), GROUP), empty(otherDisk(3))))
                .isInstanceOf(QuorumBootstrapStep.Stop.class);
        assertThat(next(empty(peer(1)), wrote(peer(2), GROUP), empty(otherDisk(3))))
                .isInstanceOf(QuorumBootstrapStep.Stop.class);
        assertThat(next(empty(otherDisk(1)), wrote(peer(2), GROUP), empty(peer(3))))
                .isInstanceOf(QuorumBootstrapStep.Stop.class);
    }

    @Test
    void waitsToBeAddedWhereAGroupRunsWithoutIt() {
        assertThat(next(empty(otherDisk(1)), runs(peer(2), GROUP)))
                .isEqualTo(new QuorumBootstrapStep.Join(GROUP.clusterId()));
    }

    @Test
    void ignoresControllersThatAreAboutToWaitOrWereRemoved() {
        UUID cluster = GROUP.clusterId();
        ControllerIntroduction joining =
                wrote(otherDisk(2), QuorumFormation.toJoin(cluster, otherDisk(2)).group());
        ControllerIntroduction removed =
                wrote(
                        peer(2),
                        new QuorumFormation(
                                        cluster,
                                        peer(2),
                                        List.of(empty(peer(2)).self(), empty(peer(3)).self()),
                                        QuorumFormation.Stage.FORMED,
                                        FeatureLevel.MIN)
                                .as(QuorumFormation.Stage.REMOVED)
                                .group());
        for (ControllerIntroduction other : List.of(joining, removed)) {
            assertThat(next(empty(otherDisk(1)), other))
                    .isEqualTo(
                            new QuorumBootstrapStep.Await(
                                    List.of("controller 3 is not reachable")));
            assertThat(next(empty(otherDisk(1)), other, runs(peer(3), GROUP)))
                    .isEqualTo(new QuorumBootstrapStep.Join(cluster));
        }
    }

    @Test
    void aMemberWithoutItsLogDoesNotComeBackEmpty() {
        QuorumBootstrapStep step =
                next(
                        Optional.of(GROUP.clusterId().toString()),
                        empty(peer(1)),
                        runs(peer(2), GROUP));
        assertThat(step).isInstanceOf(QuorumBootstrapStep.Stop.class);
        assertThat(((QuorumBootstrapStep.Stop) step).why()).contains("replace-disk 1");
    }

    @Test
    void aNodeOfAClusterFormsNoOther() {
        assertThat(next(Optional.of("another"), empty(peer(1)), empty(peer(2)), empty(peer(3))))
                .isInstanceOf(QuorumBootstrapStep.Await.class);
        assertThat(next(Optional.of("another"), empty(otherDisk(1)), runs(peer(2), GROUP)))
                .isInstanceOf(QuorumBootstrapStep.Stop.class);
    }
}
