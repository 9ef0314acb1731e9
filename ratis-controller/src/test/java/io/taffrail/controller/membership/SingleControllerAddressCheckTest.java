// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests which addresses a single controller may have when it gets a second member. */
class SingleControllerAddressCheckTest {
    private static QuorumVoter peer(int nodeId, String host) {
        return new QuorumVoter(
                new RaftPeerName(nodeId, new DirectoryId(new UUID(nodeId, nodeId))),
                new HostPort(host, 9651),
                new HostPort(host, 9650));
    }

    private static ControllerIntroduction newcomer(String... listed) {
        return new ControllerIntroduction(
                peer(1, "node-1"),
                List.of(listed),
                Optional.empty(),
                true,
                QuorumConfiguration.NONE,
                new NodeSoftware(1, FeatureLevel.MAX, "test"));
    }

    @Test
    void acceptsTheAddressThatTheNewMemberLists() {
        ControllerIntroduction newcomer =
                newcomer("0@node-0:9651/other-name:9650", "1@node-1:9651/node-1:9650");
        assertThat(SingleControllerAddressCheck.obstacle(peer(0, "node-0"), newcomer)).isEmpty();
    }

    @Test
    void refusesAnAddressThatOnlyItsOwnMachineReaches() {
        ControllerIntroduction newcomer =
                newcomer("0@node-0:9651/node-0:9650", "1@node-1:9651/node-1:9650");
        assertThat(
                        SingleControllerAddressCheck.obstacle(peer(0, "127.0.0.1"), newcomer)
                                .orElseThrow())
                .contains("Raft address 127.0.0.1:9651")
                .contains("0@node-0:9651/node-0:9650")
                .contains("restart node 0, and then add node 1");
    }

    @Test
    void refusesANewMemberThatDoesNotListTheSingleController() {
        ControllerIntroduction newcomer = newcomer("10@node-0:9651/node-0:9650");
        assertThat(SingleControllerAddressCheck.obstacle(peer(0, "node-0"), newcomer).orElseThrow())
                .contains("configured with none");
    }
}
