// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.admin.ReplicaDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.cluster.RackRisks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the outages that planned work would cause, such as a rolling restart or the removal of
 * nodes, and states them as sentences for the operator.
 *
 * @param obstacles outages that the operator can avoid by repairing or preparing first
 * @param warnings outages that this cluster has at each restart, even when it is healthy
 */
record MaintenanceRisks(List<String> obstacles, List<String> warnings) {
    private static final Duration SILENCE = Duration.ofSeconds(10);

    static final MaintenanceRisks NONE = new MaintenanceRisks(List.of(), List.of());

    MaintenanceRisks and(MaintenanceRisks more) {
        return new MaintenanceRisks(
                Stream.concat(obstacles.stream(), more.obstacles.stream()).toList(),
                Stream.concat(warnings.stream(), more.warnings.stream()).toList());
    }

    /** Returns the risks of stopping the nodes with ids from {@code firstId} on for good. */
    static MaintenanceRisks ofRemoval(ClusterDescription cluster, int firstId) {
        List<String> obstacles = new ArrayList<>();
        for (BrokerSummary broker : cluster.brokers()) {
            if (broker.brokerId() >= firstId && !broker.safeToRemove()) {
                obstacles.add(
                        "node %d cannot be removed, because %s. Follow docs/operate/cluster-size.md first"
                                .formatted(broker.brokerId(), broker.removalObstacle()));
            }
        }
        return new MaintenanceRisks(obstacles, List.of());
    }

    /** Returns the risks of running the nodes from {@code firstId} on without their controllers. */
    static MaintenanceRisks ofLostVotes(ClusterDescription cluster, int firstId) {
        String obstacle =
                "node %1$d still votes: run 'taffrail cluster remove-controller %1$d' first";
        return new MaintenanceRisks(
                cluster.controllerIds().stream()
                        .filter(id -> id >= firstId)
                        .map(obstacle::formatted)
                        .toList(),
                List.of());
    }

    /**
     * Returns the risks of restarting each running node in turn, while the others stay as they are.
     *
     * @param quorum empty if the active controller cannot be reached
     */
    static MaintenanceRisks ofRestart(
            ClusterDescription cluster,
            Optional<QuorumDescription> quorum,
            List<TopicDescription> topics) {
        return ofControllers(cluster, quorum)
                .and(ofPartitions(topics))
                .and(ofRacks(cluster, topics));
    }

    private static MaintenanceRisks ofRacks(
            ClusterDescription cluster, List<TopicDescription> topics) {
        Map<Integer, String> racks =
                cluster.brokers().stream()
                        .collect(Collectors.toMap(BrokerSummary::brokerId, BrokerSummary::rack));
        RackRisks found = new RackRisks(racks, cluster.controllerIds());
        for (Named each : find(topics, any -> true)) {
            PartitionDescription partition = each.partition();
            found.addPartition(
                    each.topic(),
                    partition.partition(),
                    partition.replicas().stream()
                            .map(ReplicaDescription::brokerId)
                            .filter(id -> !partition.removingBrokerIds().contains(id))
                            .toList(),
                    partition.effectiveMinIsr());
        }
        return new MaintenanceRisks(
                List.of(),
                found.risks().stream().map(risk -> risk.summary() + ": " + risk.advice()).toList());
    }

    private static MaintenanceRisks ofControllers(
            ClusterDescription cluster, Optional<QuorumDescription> quorum) {
        if (quorum.isEmpty()) {
            return obstacle(
                    "no controller is active, so a broker that restarts could not join again");
        }
        List<Integer> voters = cluster.controllerIds();
        List<Integer> running =
                quorum.get().peers().stream()
                        .filter(peer -> isRunning(peer, cluster))
                        .map(QuorumPeer::nodeId)
                        .toList();
        List<Integer> down = voters.stream().filter(id -> !running.contains(id)).toList();
        if (voters.size() - down.size() - 1 > voters.size() / 2) {
            return NONE;
        }
        return down.isEmpty()
                ? warning(
                        "with fewer than three controllers, no leaders are elected while one restarts")
                : obstacle(
                        "the controllers would lose their majority, because these are down: "
                                + down);
    }

    private static boolean isRunning(QuorumPeer peer, ClusterDescription cluster) {
        return peer.sinceLastContact().orElse(Duration.ZERO).compareTo(SILENCE) <= 0
                && cluster.brokers().stream()
                        .noneMatch(broker ->
                                broker.brokerId() == peer.nodeId()
                                        && broker.state() != BrokerSummary.State.ACTIVE);
    }

    private static MaintenanceRisks ofPartitions(List<TopicDescription> topics) {
        MaintenanceRisks risks = NONE;
        Predicate<PartitionDescription> stops = each -> each.isr().size() <= each.effectiveMinIsr();
        List<Named> degraded = find(topics, stops.and(each -> !LaggingReplicas.of(each).isEmpty()));
        if (!degraded.isEmpty()) {
            risks =
                    obstacle(
                            "%s would refuse writes, because the replicas on brokers %s are not in sync"
                                    .formatted(
                                            describe(degraded),
                                            degraded.stream()
                                                    .flatMap(each ->
                                                            LaggingReplicas.of(each.partition())
                                                                    .stream())
                                                    .distinct()
                                                    .sorted()
                                                    .toList()));
        }
        List<Named> fragile = find(topics, stops.and(each -> LaggingReplicas.of(each).isEmpty()));
        return fragile.isEmpty()
                ? risks
                : risks.and(
                        warning(
                                describe(fragile)
                                        + " will refuse writes while a broker restarts, for lack of a spare replica"));
    }

    private record Named(String topic, PartitionDescription partition) {}

    private static List<Named> find(
            List<TopicDescription> topics, Predicate<PartitionDescription> which) {
        return topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream()
                                .filter(which)
                                .map(each -> new Named(topic.topic(), each)))
                .toList();
    }

    private static String describe(List<Named> partitions) {
        String first = partitions.get(0).topic() + "-" + partitions.get(0).partition().partition();
        return partitions.size() == 1
                ? "partition " + first
                : "%d partitions, such as %s,".formatted(partitions.size(), first);
    }

    private static MaintenanceRisks obstacle(String text) {
        return new MaintenanceRisks(List.of(text), List.of());
    }

    private static MaintenanceRisks warning(String text) {
        return new MaintenanceRisks(List.of(), List.of(text));
    }
}
