// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/**
 * Records how a controller came into the quorum: the cluster's id, the members that formed it, and
 * how far that has got. A controller stores it before Raft starts for the first time (P5).
 *
 * @param clusterId UUID of the cluster, also used as id of the Raft group
 * @param self this member
 * @param peers members that form the group, by name; empty if the group adds this member later
 * @param featureLevel highest feature level that all these peers supported. The new cluster starts
 *     with it
 */
public record QuorumFormation(
        UUID clusterId, RaftPeerName self, List<QuorumVoter> peers, Stage stage, int featureLevel) {
    /** Progress of a formation. */
    public enum Stage {
        /** Raft will start next. */
        FORMING,
        /** Raft's own files are complete here. From now on they must exist. */
        FORMED,
        /** The group has removed this member for good. */
        REMOVED
    }

    public QuorumFormation {
        peers =
                peers.stream()
                        .sorted(Comparator.comparing(peer -> peer.name().toString()))
                        .toList();
    }

    /**
     * Returns the formation of a new cluster with these peers, which support this feature level.
     */
    public static QuorumFormation of(
            RaftPeerName self, Collection<QuorumVoter> peers, int featureLevel) {
        FormedQuorum group = FormedQuorum.of(peers.stream().map(QuorumVoter::name).toList());
        return new QuorumFormation(
                group.clusterId(), self, List.copyOf(peers), Stage.FORMING, featureLevel);
    }

    /**
     * Returns the formation of a controller that waits, with an empty log, until the cluster's
     * controllers add it.
     */
    public static QuorumFormation toJoin(UUID clusterId, RaftPeerName self) {
        return new QuorumFormation(clusterId, self, List.of(), Stage.FORMING, FeatureLevel.MIN);
    }

    public QuorumFormation as(Stage next) {
        return new QuorumFormation(clusterId, self, peers, next, featureLevel);
    }

    /** Returns the group that this member forms. A member that was removed forms none. */
    public FormedQuorum group() {
        return new FormedQuorum(
                clusterId,
                stage == Stage.REMOVED
                        ? List.of()
                        : peers.stream().map(QuorumVoter::name).toList());
    }
}
