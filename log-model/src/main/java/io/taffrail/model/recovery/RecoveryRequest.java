// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.recovery;

import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Describes an operator's request to rebuild a cluster from its surviving nodes, and checks that
 * their reports fit together. Every node derives the same new cluster from the request, so the
 * nodes need no connection.
 *
 * @param survivors reports on all nodes that take part, ordered by node id
 */
public record RecoveryRequest(List<SurvivingNodeReport> survivors) {
    /**
     * Checks that the reports fit together.
     *
     * @throws IllegalArgumentException if they do not, with a message for the operator
     */
    public RecoveryRequest {
        survivors =
                survivors.stream()
                        .sorted(Comparator.comparingInt(SurvivingNodeReport::nodeId))
                        .toList();
        for (int i = 1; i < survivors.size(); i++) {
            requireFit(survivors.get(i - 1), survivors.get(i));
        }
        if (survivors.stream().allMatch(each -> each.controllerVersion().isEmpty())) {
            throw new IllegalArgumentException(
                    "none of these nodes has a usable copy of the controllers' log. Add the report of a"
                            + " controller. If all are lost, restore the data directory of one from a backup");
        }
    }

    private static void requireFit(SurvivingNodeReport one, SurvivingNodeReport other) {
        if (one.nodeId() == other.nodeId()) {
            throw new IllegalArgumentException(
                    "there are two reports of node "
                            + one.nodeId()
                            + ": keep only the one of the directory that the node will use");
        }
        if (!one.clusterId().equals(other.clusterId())) {
            throw new IllegalArgumentException(
                    "node %d belongs to cluster %s, but node %d to cluster %s: use the reports of one cluster"
                            .formatted(
                                    one.nodeId(),
                                    one.clusterId(),
                                    other.nodeId(),
                                    other.clusterId()));
        }
    }

    /** Returns the report of a node, or empty if it takes no part. */
    public Optional<SurvivingNodeReport> node(int nodeId) {
        return survivors.stream().filter(each -> each.nodeId() == nodeId).findFirst();
    }

    /**
     * Returns the controller with the newest log by Raft's order. Of equal ones, the lowest node
     * id.
     */
    public SurvivingNodeReport newestController() {
        return survivors.stream()
                .filter(each -> each.controllerVersion().isPresent())
                .max(
                        Comparator.comparing((SurvivingNodeReport each) ->
                                        each.controllerVersion().orElseThrow())
                                .thenComparingInt(each -> -each.nodeId()))
                .orElseThrow();
    }

    /**
     * Returns whether a broker may have applied changes that the controller lacks. One of them may
     * have extended a retention, so the recovery switches it off for all topics (P24). Stored data:
     * before format 6, brokers did not note a change of settings.
     */
    public boolean mayLackChanges() {
        MetadataVersion newest = newestController().controllerVersion().orElseThrow();
        return survivors.stream()
                .filter(each -> each.brokerEpoch().isPresent())
                .anyMatch(each ->
                        each.featureLevel() < FeatureLevel.STORED_RETENTION
                                || !newest.isAtLeast(each.appliedMetadata()));
    }

    public String oldClusterId() {
        return survivors.get(0).clusterId();
    }

    /** Returns the id of the recovered cluster. Any other request has another one. */
    public UUID newClusterId() {
        return ClusterLineage.successor(
                oldClusterId(),
                survivors.stream()
                        .map(each ->
                                each.nodeId()
                                        + " "
                                        + each.directoryId()
                                        + " "
                                        + each.inspectTimeMs())
                        .collect(Collectors.joining("\n", mayLackChanges() + "\n", "")));
    }
}
