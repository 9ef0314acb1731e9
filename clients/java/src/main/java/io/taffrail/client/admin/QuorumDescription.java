// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;
import java.util.OptionalLong;

/**
 * State of the controllers' Raft group, as its leader sees it.
 *
 * @param leaderId node id of the active controller
 * @param snapshotIndex log index of the leader's newest snapshot; empty if there is none yet
 * @param peers all members including the leader, ordered by node id
 * @param sharedNodeIds node ids that were recently used by two running nodes
 * @param slowDiskBrokerIds brokers that have reported that a write or an fsync hangs
 * @param missingDiskBrokerIds brokers that run without the disk that has their replicas
 */
public record QuorumDescription(
        long term,
        int leaderId,
        long lastLogIndex,
        long commitIndex,
        long appliedIndex,
        OptionalLong snapshotIndex,
        List<QuorumPeer> peers,
        List<SharedNodeId> sharedNodeIds,
        List<Integer> slowDiskBrokerIds,
        List<Integer> missingDiskBrokerIds) {
    public QuorumDescription {
        peers = List.copyOf(peers);
        sharedNodeIds = List.copyOf(sharedNodeIds);
        slowDiskBrokerIds = List.copyOf(slowDiskBrokerIds);
        missingDiskBrokerIds = List.copyOf(missingDiskBrokerIds);
    }
}
