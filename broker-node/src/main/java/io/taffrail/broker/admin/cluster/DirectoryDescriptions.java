// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.v1.DirectoryDescription;
import io.taffrail.api.v1.DirectoryState;
import io.taffrail.broker.admin.health.DirectoryReport;
import io.taffrail.broker.admin.health.DiskProblem;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Descriptions of data directories. Disk usage is known only for this broker's own directories; for
 * others, the descriptions contain what the controllers know.
 */
public final class DirectoryDescriptions {
    private final int nodeId;
    private final DirectoryReport report;

    public DirectoryDescriptions(int nodeId, DirectoryReport report) {
        this.nodeId = nodeId;
        this.report = report;
    }

    /** Returns the broker's directories, ordered by id. */
    List<DirectoryDescription> of(BrokerEntry broker, BrokerReplicaCounts load) {
        Map<DirectoryId, DirectoryReport.Directory> figures =
                broker.brokerId() == nodeId ? reported() : Map.of();
        return broker.directories().stream()
                .sorted(Comparator.comparing(directory -> directory.id().toString()))
                .map(directory -> describe(directory, figures.get(directory.id()), load))
                .toList();
    }

    /** Returns what is wrong with a broker's disk, as far as this broker knows. */
    Optional<String> problem(BrokerEntry broker) {
        Optional<String> own =
                broker.brokerId() == nodeId ? DiskProblem.found(report) : Optional.empty();
        return own.or(() -> DiskProblem.recorded(broker));
    }

    private Map<DirectoryId, DirectoryReport.Directory> reported() {
        return report.directories().stream()
                .collect(Collectors.toMap(DirectoryReport.Directory::id, Function.identity()));
    }

    private static DirectoryDescription describe(
            BrokerEntry.Directory registered,
            DirectoryReport.Directory figures,
            BrokerReplicaCounts load) {
        DirectoryDescription.Builder description =
                DirectoryDescription.newBuilder()
                        .setDirectoryId(registered.id().toString())
                        .setReplicaCount(load.byDirectory().getOrDefault(registered.id(), 0));
        if (figures != null) {
            description
                    .setPath(figures.path().toString())
                    .setState(state(figures.use()))
                    .setTotalBytes(figures.totalBytes())
                    .setFreeBytes(figures.freeBytes())
                    .setReserveBytes(figures.reserveBytes())
                    .setLogBytes(figures.logBytes());
        }
        if (registered.offline()) {
            description.setState(DirectoryState.DIRECTORY_STATE_OFFLINE);
        }
        return description.build();
    }

    private static DirectoryState state(DirectoryReport.Use use) {
        return switch (use) {
            case ONLINE, SLOW -> DirectoryState.DIRECTORY_STATE_ONLINE;
            case OFFLINE -> DirectoryState.DIRECTORY_STATE_OFFLINE;
            case READ_ONLY -> DirectoryState.DIRECTORY_STATE_READ_ONLY;
        };
    }
}
