// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.cluster.MetadataVersion;
import java.util.List;
import java.util.OptionalInt;

/**
 * Overview of a cluster.
 *
 * @param version version of the metadata that the answering broker had applied
 * @param activeControllerId node id of the active controller; empty if none is known
 * @param controllerIds node ids of the members of the controllers' Raft group
 * @param featureLevel feature level in effect
 * @param maxFeatureLevel highest feature level that all nodes support
 * @param brokers registered brokers, ordered by id
 */
public record ClusterDescription(
        String clusterId,
        MetadataVersion version,
        OptionalInt activeControllerId,
        List<Integer> controllerIds,
        int featureLevel,
        int maxFeatureLevel,
        List<BrokerSummary> brokers,
        ClusterHealth health) {
    public ClusterDescription {
        controllerIds = List.copyOf(controllerIds);
        brokers = List.copyOf(brokers);
    }
}
