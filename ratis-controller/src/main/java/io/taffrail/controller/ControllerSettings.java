// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings of a controller.
 *
 * @param nodeId id of this node
 * @param directoryId id of its data directory. It is part of the Raft peer's name, so that a wiped
 *     disk is another peer (P2)
 * @param clusterId cluster that the data directory belongs to; empty if it belongs to none yet
 * @param raftDirectory directory for the files of Raft
 * @param raftListen address where Raft listens; port 0 means any free port, for a single controller
 * @param peers all controllers, including this one, with the addresses at which others reach them
 * @param electionTimeout minimum silence of a leader before others may stand for election
 * @param topicDefaults the cluster's default topic settings, which the active controller adds to
 *     the log
 * @param defaultPartitions number of partitions of a topic, if the request does not set it
 * @param defaultReplicationFactor replication factor of a topic, if the request does not set it; 0
 *     means three, or the number of brokers if there are fewer
 * @param sessionTimeout silence of a broker after which it is fenced (P6)
 * @param shortGrace time until a broker whose process is gone is fenced (P6)
 * @param snapshotThresholdEntries number of log entries between two snapshots
 * @param replaceLostDisks true if an empty disk may replace a broker's missing disk without an
 *     operator's decision (P2)
 * @param replicaLimits numbers of replicas for which this node has room
 * @param softwareVersion version of this software, as text for people
 */
public record ControllerSettings(
        int nodeId,
        DirectoryId directoryId,
        Optional<String> clusterId,
        Path raftDirectory,
        HostPort raftListen,
        List<ControllerPeer> peers,
        Duration electionTimeout,
        TopicDefaults topicDefaults,
        int defaultPartitions,
        int defaultReplicationFactor,
        Duration sessionTimeout,
        Duration shortGrace,
        long snapshotThresholdEntries,
        boolean replaceLostDisks,
        ReplicaLimits replicaLimits,
        String softwareVersion) {
    public ControllerSettings {
        peers = List.copyOf(peers);
        require(
                peers.stream().anyMatch(peer -> peer.nodeId() == nodeId),
                "node " + nodeId + " is not among the controllers " + peers);
        require(defaultPartitions >= 1, "the default number of partitions must be at least 1");
        require(defaultReplicationFactor >= 0, "the default replication factor must be at least 0");
        require(
                snapshotThresholdEntries >= 1,
                "there must be at least one log entry between two snapshots");
        require(
                shortGrace.compareTo(sessionTimeout) <= 0,
                "the short grace is "
                        + shortGrace
                        + ", but must not exceed the session timeout, "
                        + sessionTimeout);
    }

    /** Returns this node's entry in the list of controllers. */
    public ControllerPeer self() {
        return peers.stream().filter(peer -> peer.nodeId() == nodeId).findFirst().orElseThrow();
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }
}
