// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.v1.BrokerState;
import io.taffrail.api.v1.BrokerSummary;
import io.taffrail.api.v1.ClusterHealth;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.QuorumPeer;
import io.taffrail.api.v1.SharedNodeId;
import java.util.List;

/**
 * Decides whether a cluster is healthy, from the descriptions of the cluster and of its
 * controllers. It lists each problem that it finds, with advice for the operator.
 */
public final class HealthVerdicts {
    public static final HealthProblem NO_CONTROLLER =
            HealthKind.NO_ACTIVE_CONTROLLER.problem(
                    "no controller is active",
                    "topics cannot be created or changed, and leaders cannot be elected, until a"
                            + " majority of the controllers is running");

    private static final long SILENT_SECONDS = 10;
    private static final String SLOW_DISK =
            "its last report says that a write or an fsync hangs. A running broker continues by"
                    + " itself when its disk answers";

    private final HealthVerdict.Builder found = HealthVerdict.newBuilder();
    private final boolean allHaveLeaders;

    private HealthVerdicts(boolean allHaveLeaders) {
        this.allHaveLeaders = allHaveLeaders;
    }

    /**
     * Returns the verdict.
     *
     * @param quorum the default instance if the active controller cannot be reached
     */
    public static HealthVerdict of(DescribeClusterResponse cluster, DescribeQuorumResponse quorum) {
        HealthVerdicts verdict =
                new HealthVerdicts(cluster.getHealth().getLeaderlessPartitionCount() == 0);
        if (!cluster.hasActiveControllerId()) {
            verdict.found.addProblems(NO_CONTROLLER);
        }
        if (cluster.getBrokersCount() == 0) {
            verdict.add(
                    HealthKind.NO_BROKERS,
                    "no broker has joined the cluster yet",
                    "it is probably still starting");
        }
        verdict.addPartitions(cluster.getHealth());
        quorum.getMissingDiskBrokerIdsList().forEach(verdict::addMissingDisk);
        for (BrokerSummary broker : cluster.getBrokersList()) {
            if (!quorum.getMissingDiskBrokerIdsList().contains(broker.getBrokerId())) {
                verdict.addBroker(
                        broker, quorum.getSlowDiskBrokerIdsList().contains(broker.getBrokerId()));
            }
        }
        quorum.getSharedNodeIdsList().forEach(verdict::addSharedNodeId);
        verdict.addControllers(cluster.getControllerIdsList(), quorum);
        return verdict.found.setHealthy(verdict.found.getProblemsCount() == 0).build();
    }

    private void add(HealthKind kind, String summary, String advice) {
        found.addProblems(kind.problem(summary, advice));
    }

    private void add(HealthKind kind, int count, String of, String what, String advice) {
        if (count > 0) {
            add(kind, count + " " + (count == 1 ? of : of + "s") + " " + what, advice);
        }
    }

    private void addPartitions(ClusterHealth health) {
        add(
                HealthKind.PARTITIONS_OFFLINE,
                health.getLeaderlessPartitionCount(),
                "partition",
                "without a leader",
                "clients cannot read or write there until a leader is elected");
        add(
                HealthKind.PARTITIONS_UNDER_MIN_ISR,
                health.getUnderMinIsrPartitionCount(),
                "partition",
                "with fewer in-sync replicas than min.insync.replicas",
                "writes with acks=all fail");
        add(
                HealthKind.PARTITIONS_CONTRADICTED,
                health.getContradictedPartitionCount(),
                "partition",
                "whose leader lacks committed records that another replica has",
                "the leader's disk was probably set back to an earlier state. If this problem"
                        + " persists, each of the two replicas has records that the other lacks."
                        + " Choose the one to keep with 'taffrail cluster elect --unclean --topic"
                        + " TOPIC --leader BROKER'");
        add(
                HealthKind.REPLICAS_FAULTY,
                health.getFaultyReplicaCount(),
                "replica",
                "reported as suspect, corrupt or lost",
                "the leader sends the data again%s. 'taffrail topic describe' shows the affected replicas"
                        .formatted(allHaveLeaders ? "" : ", once the partition has one"));
        add(
                HealthKind.PARTITIONS_UNDER_REPLICATED,
                health.getUnderReplicatedPartitionCount(),
                "partition",
                "with a replica that is not in sync",
                "the cluster tolerates fewer failures");
    }

    private void addMissingDisk(int brokerId) {
        add(
                HealthKind.DISK_MISSING,
                "broker " + brokerId + " has started without the disk that has its replicas",
                "mount that disk. If it is lost for good, run 'taffrail cluster replace-disk %d'"
                        .formatted(brokerId));
    }

    private void addBroker(BrokerSummary broker, boolean slowDisk) {
        String name = "broker " + broker.getBrokerId();
        boolean fenced = broker.getState() == BrokerState.BROKER_STATE_FENCED;
        if (slowDisk || !broker.getDiskProblem().isEmpty()) {
            add(
                    HealthKind.DISK_FAILING,
                    fenced ? name + " is fenced" : name,
                    broker.getDiskProblem().isEmpty() ? SLOW_DISK : broker.getDiskProblem());
            return; // the rest follows from it
        }
        if (fenced) {
            add(
                    HealthKind.BROKER_FENCED,
                    name + " is fenced",
                    "it is starting, has stopped, or cannot be reached. Start it, or read its log");
        }
        if (broker.getReadOnly()) {
            add(
                    HealthKind.DISK_FULL,
                    name + " is read-only",
                    "its disk is full. Free some space there");
        }
        int behind = broker.getOutOfSyncReplicaCount();
        if (behind > 0 && broker.getState() == BrokerState.BROKER_STATE_ACTIVE) {
            addOutOfSync(name, behind);
        }
    }

    /** Claims progress only if every replica has a leader to copy from. */
    private void addOutOfSync(String broker, int count) {
        String verb = count == 1 ? "is" : "are";
        if (allHaveLeaders) {
            add(
                    HealthKind.BROKER_OUT_OF_SYNC,
                    broker + " is catching up",
                    "%d of its replicas %s not in sync yet. 'taffrail topic describe' shows the progress"
                            .formatted(count, verb));
        } else {
            add(
                    HealthKind.BROKER_OUT_OF_SYNC,
                    "%d of the replicas of %s %s not in sync".formatted(count, broker, verb),
                    "a replica cannot catch up while its partition has no leader. 'taffrail topic"
                            + " describe' shows the leaders");
        }
    }

    private void addSharedNodeId(SharedNodeId shared) {
        add(
                HealthKind.SHARED_NODE_ID,
                "two running nodes use the id %d, at %s and %s"
                        .formatted(
                                shared.getNodeId(),
                                shared.getApiAddress(),
                                shared.getOtherApiAddress()),
                "give each node its own node.id and data.dir");
    }

    private void addControllers(List<Integer> ids, DescribeQuorumResponse quorum) {
        for (QuorumPeer peer : quorum.getPeersList()) {
            long seconds = peer.getSinceLastContact().getSeconds();
            if (ids.contains(peer.getNodeId()) && seconds >= SILENT_SECONDS) {
                add(
                        HealthKind.CONTROLLER_SILENT,
                        "controller %d has not answered the active controller for %d s"
                                .formatted(peer.getNodeId(), seconds),
                        "the cluster tolerates fewer failures");
            }
        }
        if (ids.size() == 2) {
            add(
                    HealthKind.TWO_CONTROLLERS,
                    "only 2 controllers",
                    "if one of them fails, the other has no majority. Topics then cannot be created"
                            + " or changed, and leaders cannot be elected. Add a third controller"
                            + " with 'taffrail cluster add-controller'");
        }
    }
}
