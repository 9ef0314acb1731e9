// SPDX-License-Identifier: Apache-2.0
package io.taffrail.architecture;

import java.util.List;
import java.util.stream.Stream;

/**
 * Floors of the broker's packages, from the lowest to the highest. A package does not inherit the
 * floor of its parent.
 */
enum Floor {
    BASE(
            "broker",
            "broker.state.directory",
            "broker.state.metadata",
            "broker.transport.connection",
            "broker.transport.http",
            "broker.transport.peer",
            "broker.transport.stream"),
    PURE(
            "broker.coordinator.state",
            "broker.coordinator.decide",
            "broker.groups.decide",
            "broker.queues.decide",
            "broker.replication.decide",
            "broker.transactions.decide",
            "broker.transactions.writers"),
    REPLICAS(
            "broker.records.trace",
            "broker.replication",
            "broker.replication.api",
            "broker.replication.hold",
            "broker.replication.leader",
            "broker.replication.lifecycle",
            "broker.replication.stream",
            "broker.replication.tier"),
    SERVING(
            "broker.records.fetch",
            "broker.records.forward",
            "broker.records.produce",
            "broker.security",
            "broker.transactions.parts",
            "broker.transport.server"),
    FEATURES(
            "broker.admin",
            "broker.admin.access",
            "broker.admin.cluster",
            "broker.admin.health",
            "broker.admin.requests",
            "broker.admin.topics",
            "broker.admin.watch",
            "broker.backups",
            "broker.backups.restore",
            "broker.backups.store",
            "broker.backups.take",
            "broker.coordinator",
            "broker.coordinator.routing",
            "broker.groups.consume",
            "broker.groups.describe",
            "broker.groups.service",
            "broker.queues.service",
            "broker.transactions.service"),
    ASSEMBLY("broker.node", "broker.node.config");

    @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
    private final List<String> packages;

    Floor(String... packages) {
        this.packages = Stream.of(packages).map(name -> "io.taffrail." + name).toList();
    }

    List<String> packages() {
        return packages;
    }

    boolean isAbove(Floor other) {
        return compareTo(other) > 0;
    }
}
