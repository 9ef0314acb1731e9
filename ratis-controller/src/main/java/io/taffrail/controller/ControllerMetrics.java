// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.controller.placement.ReplicaCensus;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicImage;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;

/** Metrics of a controller. The leader also has metrics for the other controllers. */
final class ControllerMetrics {
    static final String PREFIX = "taffrail.controller.";

    private final MeterRegistry registry;
    private final Quorum quorum;
    private final PeerMetrics peers;

    ControllerMetrics(MeterRegistry registry, Quorum quorum, BooleanSupplier active) {
        this.registry = registry;
        this.quorum = quorum;
        gauge("term", "Raft's current term", Quorum::term);
        gauge("active", "1 on the active controller, else 0", any -> active.getAsBoolean() ? 1 : 0);
        gauge(
                "leader.known",
                "1 while this controller knows the leader of the controllers, else 0",
                each -> each.leaderNodeId().isPresent() ? 1 : 0);
        gauge(
                "applied.index",
                "Index of the log entry applied last",
                each -> image(each).version().index());
        gauge("commit.index", "Index up to which log entries are committed", Quorum::commitIndex);
        gauge(
                "commit.lag.entries",
                "Number of entries in this controller's log that are not known to be committed",
                each -> Math.max(0, each.lastLogIndex() - each.commitIndex()));
        gauge("members", "Number of voting controllers", Quorum::memberCount);
        gauge("brokers", "Number of registered brokers", each -> image(each).brokers().size());
        gauge("partitions", "Number of partitions in all topics", ControllerMetrics::partitions);
        gauge(
                "replicas",
                "Number of replicas in all topics",
                each -> new ReplicaCensus(image(each)).inCluster());
        peers = new PeerMetrics(registry);
    }

    private void gauge(String name, String description, ToDoubleFunction<Quorum> value) {
        Gauge.builder(PREFIX + name, quorum, value).description(description).register(registry);
    }

    private static MetadataImage image(Quorum quorum) {
        return quorum.state().image();
    }

    private static double partitions(Quorum quorum) {
        MetadataImage image = image(quorum);
        return image.topicIdsByName().values().stream()
                .flatMap(id -> image.topic(id).stream())
                .mapToInt((TopicImage topic) -> topic.partitions().size())
                .sum();
    }

    /**
     * Updates the metrics for the members, as their leader sees them. The list is empty if this
     * member does not lead.
     */
    void members(List<QuorumMember> members) {
        peers.show(members, quorum.lastLogIndex());
    }
}
