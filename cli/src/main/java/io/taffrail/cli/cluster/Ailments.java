// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.BrokerSummary.State;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.ClusterHealth;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.admin.SharedNodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Problems of a cluster as sentences, the most serious first. */
public final class Ailments {
    static final Duration SILENCE = Duration.ofSeconds(10);
    private static final String SLOW_DISK =
            "its last report says that a write or an fsync hangs. A running broker continues by"
                    + " itself when its disk answers";

    private final List<String> found = new ArrayList<>();

    private Ailments() {}

    /**
     * Returns the problems, or an empty list if the cluster is healthy.
     *
     * @param quorum empty if the active controller cannot be reached
     */
    public static List<String> of(ClusterDescription cluster, Optional<QuorumDescription> quorum) {
        Ailments ailments = new Ailments();
        if (cluster.activeControllerId().isEmpty()) {
            ailments.found.add(
                    "no controller is active: topics cannot be created or changed, and leaders"
                            + " cannot be elected, until a majority of the controllers is running");
        }
        if (cluster.brokers().isEmpty()) {
            ailments.found.add(
                    "no broker has joined the cluster yet: it is probably still starting");
        }
        ailments.addPartitions(cluster.health());
        List<Integer> slow = quorum.map(QuorumDescription::slowDiskBrokerIds).orElse(List.of());
        List<Integer> diskless =
                quorum.map(QuorumDescription::missingDiskBrokerIds).orElse(List.of());
        diskless.forEach(ailments::addMissingDisk);
        cluster.brokers().stream()
                .filter(broker -> !diskless.contains(broker.brokerId()))
                .forEach(broker -> ailments.addBroker(broker, slow.contains(broker.brokerId())));
        quorum.ifPresent(ailments::addSharedNodeIds);
        ailments.addControllers(cluster.controllerIds(), quorum);
        return List.copyOf(ailments.found);
    }

    private void addPartitions(ClusterHealth health) {
        add(
                health.leaderlessPartitionCount(),
                "partition",
                "without a leader: clients cannot read or write there until a leader is elected");
        add(
                health.underMinIsrPartitionCount(),
                "partition",
                "with fewer in-sync replicas than min.insync.replicas: writes with acks=all fail");
        add(
                health.contradictedPartitionCount(),
                "partition",
                "whose leader lacks committed records that another replica has: the leader's disk"
                        + " was probably set back to an earlier state. If this problem persists,"
                        + " each of the two replicas has records that the other lacks. Choose the"
                        + " one to keep with 'taffrail cluster elect --unclean --topic TOPIC"
                        + " --leader BROKER'");
        add(
                health.faultyReplicaCount(),
                "replica",
                "reported as suspect, corrupt or lost: the leader sends the data again. 'taffrail"
                        + " topic describe' shows the affected replicas");
        add(
                health.underReplicatedPartitionCount(),
                "partition",
                "with a replica that is not in sync: the cluster tolerates fewer failures");
    }

    private void add(int count, String of, String what) {
        if (count > 0) {
            found.add(String.format("%d %s %s", count, count == 1 ? of : of + "s", what));
        }
    }

    private void addMissingDisk(int brokerId) {
        found.add(
                ("broker %1$d has started without the disk that has its replicas: mount that disk. If it"
                                + " is lost for good, run 'taffrail cluster replace-disk %1$d'")
                        .formatted(brokerId));
    }

    private void addBroker(BrokerSummary broker, boolean slowDisk) {
        if (slowDisk || !broker.diskProblem().isEmpty()) {
            String problem = broker.diskProblem().isEmpty() ? SLOW_DISK : broker.diskProblem();
            String fenced = broker.state() == State.FENCED ? " is fenced" : "";
            found.add("broker " + broker.brokerId() + fenced + ": " + problem);
            return; // the rest follows from it
        }
        if (broker.state() == State.FENCED) {
            found.add(
                    "broker "
                            + broker.brokerId()
                            + " is fenced: it is starting, has stopped, or cannot be reached");
        }
        if (broker.readOnly()) {
            found.add(
                    "broker "
                            + broker.brokerId()
                            + " is read-only: its disk is full. Free some space there");
        }
        int behind = broker.outOfSyncReplicaCount();
        if (behind > 0 && broker.state() == State.ACTIVE) {
            found.add(
                    "broker %d is catching up: %d of its replicas %s not in sync yet. 'taffrail topic describe' shows the progress"
                            .formatted(broker.brokerId(), behind, behind == 1 ? "is" : "are"));
        }
    }

    private void addSharedNodeIds(QuorumDescription quorum) {
        for (SharedNodeId shared : quorum.sharedNodeIds()) {
            found.add(
                    "two running nodes use the id %d, at %s and %s: give each node its own node.id and data.dir"
                            .formatted(
                                    shared.nodeId(),
                                    shared.apiAddress(),
                                    shared.otherApiAddress()));
        }
    }

    private void addControllers(List<Integer> ids, Optional<QuorumDescription> quorum) {
        quorum.map(QuorumDescription::peers).orElse(List.of()).stream()
                .filter(peer -> ids.contains(peer.nodeId()))
                .forEach(this::addController);
        if (ids.size() == 2) {
            found.add(
                    "only 2 controllers: if one of them fails, the other has no majority. Topics then"
                            + " cannot be created or changed, and leaders cannot be elected. Add a"
                            + " third controller with 'taffrail cluster add-controller'");
        }
    }

    private void addController(QuorumPeer peer) {
        Duration silence = peer.sinceLastContact().orElse(Duration.ZERO);
        if (silence.compareTo(SILENCE) > 0) {
            found.add(
                    "controller %d has not answered the active controller for %d s: the cluster tolerates fewer failures"
                            .formatted(peer.nodeId(), silence.toSeconds()));
        }
    }
}
