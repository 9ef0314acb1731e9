// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.membership.QuorumBootstrapStep.Await;
import io.taffrail.controller.membership.QuorumBootstrapStep.Join;
import io.taffrail.controller.membership.QuorumBootstrapStep.Start;
import io.taffrail.controller.membership.QuorumBootstrapStep.Stop;
import io.taffrail.controller.membership.QuorumBootstrapStep.Write;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;

/**
 * Decides the next step of a controller that has no quorum yet (P5). To form one, all listed
 * controllers must be reachable, empty, and list the same controllers. Then each of them stores
 * which quorum they form and reports that, and Raft starts only after all of them have reported it.
 * A controller that finds a quorum formed without it waits until that quorum adds it. It never
 * votes before that.
 *
 * @param belongsTo cluster that this node's data directory has joined before, if any
 * @param listed all controllers in the configuration, by node id
 */
record QuorumBootstrapRule(Optional<String> belongsTo, SortedMap<Integer, ControllerPeer> listed) {
    /**
     * Returns the next step, given the answers of the other listed controllers.
     *
     * @param heard answers by node id; controllers that did not answer are missing
     */
    QuorumBootstrapStep next(
            ControllerIntroduction self, Map<Integer, ControllerIntroduction> heard) {
        for (ControllerIntroduction other : heard.values()) {
            if (other.software().maxFeatureLevel() < FeatureLevel.SERVED) {
                return new Stop(
                        "controller %d runs a version before 1.1, which cannot share a cluster with this one. %s"
                                .formatted(other.name().nodeId(), FeatureLevel.MIGRATION_STEPS));
            }
        }
        if (self.written().isPresent()) {
            return start(self, self.written().get(), heard);
        }
        Optional<QuorumBootstrapStep> decided = byWhatIsWritten(self.name(), heard);
        if (decided.isPresent()) {
            return decided.get();
        }
        List<String> missing = new ArrayList<>();
        for (ControllerPeer peer : listed.values()) {
            if (peer.nodeId() != self.name().nodeId()) {
                missing(self, peer, Optional.ofNullable(heard.get(peer.nodeId())))
                        .ifPresent(missing::add);
            }
        }
        if (belongsTo.isPresent()) {
            missing.add(
                    "this node belongs to the cluster "
                            + belongsTo.get()
                            + ", but no controller of that cluster is reachable");
        }
        return missing.isEmpty() ? write(self, heard) : new Await(missing);
    }

    private static Optional<String> missing(
            ControllerIntroduction self,
            ControllerPeer peer,
            Optional<ControllerIntroduction> heard) {
        if (heard.isEmpty()) {
            return Optional.of(unreachable(peer.nodeId()));
        }
        ControllerIntroduction other = heard.get();
        if (other.name().nodeId() != peer.nodeId()) {
            return Optional.of(
                    String.format(
                            "the address of controller %d, %s, belongs to node %d: correct the list"
                                    + " of controllers",
                            peer.nodeId(), peer.apiAddress(), other.name().nodeId()));
        }
        if (!other.controllers().equals(self.controllers())) {
            return Optional.of(
                    String.format(
                            "controller %d lists the controllers %s, but this node lists %s:"
                                    + " configure the same list on all nodes",
                            peer.nodeId(), other.controllers(), self.controllers()));
        }
        return Optional.empty();
    }

    private static String unreachable(int nodeId) {
        return "controller " + nodeId + " is not reachable";
    }

    /**
     * Returns the step for a controller that has stored the group. Raft starts once the others have
     * stored the same one.
     */
    private static QuorumBootstrapStep start(
            ControllerIntroduction self,
            FormedQuorum group,
            Map<Integer, ControllerIntroduction> heard) {
        List<String> missing = new ArrayList<>();
        for (RaftPeerName peer : group.names()) {
            ControllerIntroduction other = heard.get(peer.nodeId());
            if (peer.equals(self.name())) {
                continue;
            }
            if (other == null) {
                missing.add(unreachable(peer.nodeId()));
            } else if (!other.name().equals(peer)
                    || other.written().filter(theirs -> !theirs.equals(group)).isPresent()) {
                return twoClusters(self.name(), group, other);
            } else if (other.written().isEmpty()) {
                missing.add("controller " + peer.nodeId() + " has not stored the group yet");
            }
        }
        return missing.isEmpty() ? new Start() : new Await(missing);
    }

    /**
     * Returns the step for a controller that has stored no group, if the groups that others have
     * stored decide it.
     */
    private Optional<QuorumBootstrapStep> byWhatIsWritten(
            RaftPeerName self, Map<Integer, ControllerIntroduction> heard) {
        Optional<UUID> joins = Optional.empty();
        for (ControllerIntroduction other : heard.values()) {
            if (other.written().isEmpty() || formsNoGroup(other)) {
                continue;
            }
            FormedQuorum theirs = other.written().get();
            boolean named = theirs.names().contains(self);
            if (named && belongsTo.isEmpty()) {
                continue; // only this controller has not stored the group yet
            }
            if (named || other.configuration().members().contains(self)) {
                return Optional.of(lost(self, theirs));
            }
            if (!other.running()) {
                return Optional.of(excluded(self, other, theirs));
            }
            if (isAnother(theirs.clusterId(), joins)) {
                return Optional.of(otherCluster(theirs));
            }
            joins = Optional.of(theirs.clusterId());
        }
        return joins.map(Join::new);
    }

    /**
     * Returns whether another controller is about to wait until its cluster adds it, or was removed
     * from its cluster. It is no evidence of a group that is being formed.
     */
    private static boolean formsNoGroup(ControllerIntroduction other) {
        return !other.running()
                && other.written().filter(group -> group.names().isEmpty()).isPresent();
    }

    private boolean isAnother(UUID clusterId, Optional<UUID> joins) {
        return joins.filter(other -> !other.equals(clusterId)).isPresent()
                || belongsTo.filter(own -> !own.equals(clusterId.toString())).isPresent();
    }

    private QuorumBootstrapStep write(
            ControllerIntroduction self, Map<Integer, ControllerIntroduction> heard) {
        List<QuorumVoter> peers = new ArrayList<>();
        peers.add(peer(self.name()));
        int featureLevel = self.software().maxFeatureLevel();
        for (ControllerIntroduction other : heard.values()) {
            peers.add(peer(other.name()));
            featureLevel = Math.min(featureLevel, other.software().maxFeatureLevel());
        }
        QuorumFormation formation = QuorumFormation.of(self.name(), peers, featureLevel);
        for (ControllerIntroduction other : heard.values()) {
            if (other.written().filter(theirs -> !theirs.equals(formation.group())).isPresent()) {
                return twoClusters(self.name(), formation.group(), other);
            }
        }
        return new Write(formation);
    }

    private QuorumVoter peer(RaftPeerName name) {
        ControllerPeer peer = listed.get(name.nodeId());
        return new QuorumVoter(name, peer.raftAddress(), peer.apiAddress());
    }

    private static final String BEGIN_AGAIN =
            " A disk was replaced, or an old data directory was kept. There is no cluster yet, so"
                    + " no data is lost: empty the data.dir of these controllers and start them"
                    + " again.";

    private static Stop twoClusters(
            RaftPeerName self, FormedQuorum ours, ControllerIntroduction other) {
        return new Stop(
                String.format(
                        "two clusters are being formed: this controller, %s, is forming the %s, but"
                                + " controller %s is forming %s.%s",
                        self,
                        ours,
                        other.name(),
                        other.written().map(theirs -> "the " + theirs).orElse("none"),
                        BEGIN_AGAIN));
    }

    private static Stop excluded(
            RaftPeerName self, ControllerIntroduction other, FormedQuorum theirs) {
        return new Stop(
                String.format(
                        "controller %s is forming the %s without this controller, %s.%s",
                        other.name(), theirs, self, BEGIN_AGAIN));
    }

    private static Stop lost(RaftPeerName self, FormedQuorum theirs) {
        return new Stop(
                String.format(
                        "this controller, %s, is a member of the cluster %s, but its Raft folder is"
                                + " missing. An empty log in its place could undo committed"
                                + " changes. Restore the folder, or empty the whole data.dir and"
                                + " run 'taffrail cluster replace-disk %d'.",
                        self, theirs.clusterId(), self.nodeId()));
    }

    private Stop otherCluster(FormedQuorum theirs) {
        return new Stop(
                String.format(
                        "a listed controller belongs to the cluster %s, but %s. Correct the list of"
                                + " controllers. To move a node to another cluster, empty its"
                                + " data.dir first.",
                        theirs.clusterId(),
                        belongsTo
                                .map(own -> "this node belongs to the cluster " + own)
                                .orElse("another one belongs to another cluster")));
    }
}
