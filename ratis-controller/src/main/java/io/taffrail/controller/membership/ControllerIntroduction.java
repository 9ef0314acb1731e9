// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.RaftPeerName;
import java.util.List;
import java.util.Optional;

/**
 * Holds what a controller tells other controllers about itself: its addresses, its configured
 * peers, the quorum that it has stored, and its software.
 *
 * @param self name and addresses of the controller
 * @param controllers controllers in its configuration, as text, sorted
 * @param written group that it has stored; empty if it has stored none
 * @param running true if Raft runs there
 * @param configuration newest configuration of the group that it knows
 * @param software software that it runs
 */
public record ControllerIntroduction(
        QuorumVoter self,
        List<String> controllers,
        Optional<FormedQuorum> written,
        boolean running,
        QuorumConfiguration configuration,
        NodeSoftware software) {
    public ControllerIntroduction {
        controllers = controllers.stream().sorted().toList();
    }

    public RaftPeerName name() {
        return self.name();
    }
}
