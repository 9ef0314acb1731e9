// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts the replicas and preferred leaders of one broker while new replicas are placed. It also
 * tells whether the broker takes new replicas, and in which directory.
 */
final class PlacementLoad {
    private final BrokerEntry broker;
    private final NavigableMap<DirectoryId, Integer> replicasByDirectory = new TreeMap<>();
    private int replicas;
    private int preferredLeaders;

    PlacementLoad(BrokerEntry broker) {
        this.broker = broker;
        for (BrokerEntry.Directory directory : broker.directories()) {
            if (!directory.offline()) {
                replicasByDirectory.put(directory.id(), 0);
            }
        }
    }

    int brokerId() {
        return broker.brokerId();
    }

    /** Returns the broker's rack. Brokers without a rack share one. */
    String rack() {
        return broker.rack().orElse("");
    }

    int replicas() {
        return replicas;
    }

    int preferredLeaders() {
        return preferredLeaders;
    }

    /** Returns whether a client may assign a replica to this broker. */
    boolean hasDirectory() {
        return !replicasByDirectory.isEmpty();
    }

    /** Returns whether the controllers place new replicas on this broker (P10). */
    boolean takesReplicas() {
        return broker.active() && takesReplicasWhenAlive();
    }

    boolean takesReplicasWhenAlive() {
        return hasDirectory() && !broker.readOnly() && !broker.decommissioning();
    }

    void add(DirectoryId directory) {
        replicas++;
        replicasByDirectory.computeIfPresent(directory, (id, count) -> count + 1);
    }

    void addPreferredLeader() {
        preferredLeaders++;
    }

    /** Returns the directory with the fewest replicas, and the lowest id among equals. */
    DirectoryId nextDirectory() {
        return replicasByDirectory.entrySet().stream()
                .min(Comparator.comparingInt(Map.Entry::getValue))
                .orElseThrow()
                .getKey();
    }
}
