// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.ControllerRef;
import io.taffrail.client.admin.NewController;
import io.taffrail.client.admin.QuorumPeer;
import java.time.Duration;
import java.util.Optional;

/**
 * Moves the vote of a controller whose disk was lost to the node's new disk. The quorum knows a
 * member by its node and its disk, so the node does not get its vote back by itself.
 */
final class ControllerDiskReplacement {
    /** A controller that answered within this time still runs on its old disk. */
    private static final Duration IN_CONTACT = Duration.ofSeconds(5);

    /** A running controller answers several times within this time. */
    private static final Duration RUNS = Duration.ofSeconds(1);

    private final Admin admin;
    private final int nodeId;
    private final Optional<QuorumPeer> member;

    ControllerDiskReplacement(Admin admin, int nodeId) {
        this.admin = admin;
        this.nodeId = nodeId;
        this.member = member();
    }

    private Optional<QuorumPeer> member() {
        return QuorumMembers.ofNode(admin, nodeId).stream()
                .filter(peer -> peer.role() != QuorumPeer.Role.STAGED)
                .findFirst();
    }

    /** Returns whether the node is a controller. */
    boolean exists() {
        return member.isPresent();
    }

    /** Returns whether the node is the active controller, which means that it is running. */
    boolean isActive() {
        return member.filter(peer -> peer.role() == QuorumPeer.Role.LEADER).isPresent();
    }

    /** Returns whether the node is a controller that has not answered for some time. */
    boolean isSilent() {
        return exists() && !isActive() && !heardWithin(member, IN_CONTACT);
    }

    private static boolean heardWithin(Optional<QuorumPeer> peer, Duration time) {
        return peer.flatMap(QuorumPeer::sinceLastContact)
                .filter(since -> since.compareTo(time) < 0)
                .isPresent();
    }

    /**
     * Tries to move the vote to the disk that the node is running on. The node itself reports which
     * disk that is.
     *
     * @return why the vote could not be moved yet, or empty if that disk has the vote
     */
    Optional<String> move() {
        QuorumPeer old = member.orElseThrow();
        try {
            TaffrailClient.await(
                    admin.addController(
                            new NewController(
                                    new ControllerRef(nodeId, ""),
                                    old.raftAddress(),
                                    old.apiAddress(),
                                    Optional.of(QuorumMembers.ref(old)))));
            return Optional.empty();
        } catch (TaffrailException e) {
            // If the node was only down, its disk already has the vote.
            return heardWithin(member(), RUNS) ? Optional.empty() : Optional.of(e.getMessage());
        }
    }
}
