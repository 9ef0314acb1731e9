// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.util.Optional;

/**
 * Checks the Raft address of a single controller before the quorum gets a second member. A single
 * controller may change its address with each restart. The first change of the quorum stores the
 * address for good, so the new member must be able to reach the single controller there.
 */
public final class SingleControllerAddressCheck {
    private SingleControllerAddressCheck() {}

    /**
     * Returns why the new member could not reach the single controller, or empty if both have the
     * same address in their configurations.
     */
    public static Optional<String> obstacle(QuorumVoter alone, ControllerIntroduction newcomer) {
        int nodeId = alone.name().nodeId();
        String own = nodeId + "@" + alone.raftAddress() + "/";
        if (newcomer.controllers().stream().anyMatch(listed -> listed.startsWith(own))) {
            return Optional.empty();
        }
        String listed =
                newcomer.controllers().stream()
                        .filter(each -> each.startsWith(nodeId + "@"))
                        .findFirst()
                        .orElse("none");
        return Optional.of(
                String.format(
                        "node %1$d has the Raft address %2$s, but node %3$d is configured with %4$s for"
                                + " it. Set the same list of controllers on both nodes, restart node"
                                + " %1$d, and then add node %3$d. After that, the address of node %1$d"
                                + " cannot be changed",
                        nodeId, alone.raftAddress(), newcomer.name().nodeId(), listed));
    }

    /** Returns the refusal for a single controller that does not listen at its own Raft address. */
    public static String notListening(QuorumVoter alone) {
        return String.format(
                "node %1$d does not accept connections at its own Raft address, %2$s, so other"
                        + " controllers could not reach it. Set its raft.listen to that address, or"
                        + " to 0.0.0.0:%3$d, and restart node %1$d",
                alone.name().nodeId(), alone.raftAddress(), alone.raftAddress().port());
    }
}
