// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.v1.AddControllerRequest;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.StoppedControllerState;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.recovery.ClusterLineage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a group that is built from the folder of one stopped controller, on real Raft (P24). */
@Tag("processes")
class RecoveredQuorumTest {
    @TempDir private Path folder;

    @Test
    void theFormerMajorityStopsAndNewMembersJoin() throws Exception {
        try (TestQuorum quorum = new TestQuorum(folder, 0, 1, 2)) {
            quorum.snapshotEvery(8); // the state is a snapshot and entries after it
            quorum.startAll();
            long lastId = 0;
            for (int i = 0; i < 10; i++) {
                lastId = quorum.allocate();
            }
            quorum.awaitEqual();
            String formerId = quorum.node(0).node.clusterId();
            List.of(0, 1, 2).forEach(quorum::stop);

            RaftPeerName self =
                    new RaftPeerName(0, DirectoryId.parse(quorum.ref(0).getDirectoryId()));
            ControllerState state =
                    StoppedControllerState.read(quorum.raftFolder(0), self).orElseThrow();
            UUID newId = ClusterLineage.successor(formerId, "test");
            Files.move(quorum.raftFolder(0), folder.resolve("aside"));
            StoppedControllerState.write(
                    quorum.raftFolder(0), newId, self, state.at(new MetadataVersion(1_000, 5_000)));
            quorum.start(0);
            assertThat(quorum.allocate())
                    .isEqualTo(state.ledger().nextProducerId())
                    .isGreaterThan(lastId);

            quorum.start(1);
            quorum.start(2);
            // A follower asks for a successor only once its leader's process has ended.
            TestQuorum.await(
                    () -> quorum.node(1).death.isDone() || quorum.node(2).death.isDone(),
                    "one of them has found the successor");
            for (int nodeId : quorum.node(1).death.isDone() ? List.of(1, 2) : List.of(2, 1)) {
                assertThat(
                                quorum.node(nodeId)
                                        .death
                                        .get(TestQuorum.DEADLINE_SECONDS, TimeUnit.SECONDS))
                        .contains("was recovered without this node", newId.toString());
                quorum.stop(nodeId);
            }

            quorum.wipe(1);
            TestQuorum.Running added = quorum.start(1);
            TestQuorum.await(() -> !added.node.clusterId().isEmpty(), "it has found the cluster");
            quorum.change(
                    ChangeQuorumRequest.newBuilder()
                            .setAddController(
                                    AddControllerRequest.newBuilder()
                                            .setNodeId(1)
                                            .setApiAddress(
                                                    quorum.list().get(1).apiAddress().toString()))
                            .build());
            quorum.awaitEqual();
            assertThat(added.node.clusterId()).isEqualTo(newId.toString());
            assertThat(added.node.image().version().index()).isGreaterThan(5_000);
            assertThat(quorum.node(0).death).isNotDone();
        }
    }
}
