// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.cluster.MetadataVersion;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Details of a broker.
 *
 * @param directories data directories, ordered by directory id
 * @param softwareVersion version of the broker's software, for people
 * @param registerTime time at which the broker last registered, which it does at each start
 * @param controller whether the node is also a member of the controllers' Raft group
 * @param replicaCount number of replicas assigned to the broker
 * @param leaderCount number of partitions that the broker leads
 * @param appliedVersion version of the metadata that the broker has applied; empty if the broker
 *     has no session with the active controller
 */
public record BrokerDescription(
        BrokerSummary summary,
        List<BrokerEndpoint> endpoints,
        List<DirectoryDescription> directories,
        int minFeatureLevel,
        int maxFeatureLevel,
        String softwareVersion,
        Instant registerTime,
        boolean controller,
        int replicaCount,
        int leaderCount,
        Optional<MetadataVersion> appliedVersion) {
    public BrokerDescription {
        endpoints = List.copyOf(endpoints);
        directories = List.copyOf(directories);
    }
}
