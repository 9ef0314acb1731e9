// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.v1.SharedNodeId;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reasons for which the active controller refuses a broker before it proposes the registration.
 * They depend on what only this controller knows, or would fill the log. Runs on the controller's
 * thread.
 */
final class RegistrationChecks {
    private final Supplier<String> clusterId;
    private final CommandProposer proposer;
    private final Clock clock;
    private final BrokerLivenessTracker sessions;
    private final DuplicateNodeIds sharedNodeIds = new DuplicateNodeIds();
    private final MissingDisks missingDisks = new MissingDisks();

    RegistrationChecks(
            Supplier<String> clusterId,
            CommandProposer proposer,
            Clock clock,
            BrokerLivenessTracker sessions) {
        this.clusterId = clusterId;
        this.proposer = proposer;
        this.clock = clock;
        this.sessions = sessions;
    }

    /** Forgets the conflicts that this controller saw in an earlier term. */
    void begin() {
        sharedNodeIds.clear();
    }

    /** Notes that a broker was registered, so it no longer waits for its disk. */
    void accepted(int brokerId) {
        missingDisks.accepted(brokerId);
    }

    void requireThisCluster(RegisterBroker request) {
        if (!request.getClusterId().isEmpty() && !request.getClusterId().equals(clusterId.get())) {
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "this is the cluster "
                                    + clusterId.get()
                                    + ", but broker "
                                    + request.getBrokerId()
                                    + " belongs to the cluster "
                                    + request.getClusterId())
                    .asRuntimeException();
        }
    }

    /**
     * Refuses a broker of an earlier release in a migrated cluster (P31). The decision would accept
     * two of them: one that ran on behind a network partition, because its process is still the
     * registered one, and version 1.1, which would trust its unfinished copies.
     */
    void requireCurrentBuild(MetadataCommand.RegisterBroker command) {
        if (command.maxFeatureLevel() >= Math.max(FeatureLevel.SERVED, proposer.format())) {
            return;
        }
        if (proposer.state().image().featureLevel() < FeatureLevel.SERVED) { // it may yet fail
            throw Status.UNAVAILABLE
                    .withDescription("this controller is migrating the cluster")
                    .asRuntimeException();
        }
        throw Status.FAILED_PRECONDITION
                .withDescription(
                        ("the cluster has been upgraded, but broker %d still runs version %s:"
                                        + " start a newer version of Taffrail on this node")
                                .formatted(command.brokerId(), command.softwareVersion()))
                .asRuntimeException();
    }

    /**
     * Refuses a second machine with the node id of one that has a session. Otherwise the two would
     * take the id from each other in turn (P2). If it has a copy of the same directory, it cannot
     * be distinguished from a restart in time. Then it is registered, and the conflict is only
     * reported.
     */
    void requireNoTwin(MetadataCommand.RegisterBroker command) {
        int brokerId = command.brokerId();
        long now = clock.nanoTime();
        Optional<BrokerEntry> alive =
                proposer.state()
                        .image()
                        .broker(brokerId)
                        .filter(known -> !known.incarnationId().equals(command.incarnationId()))
                        .filter(known -> sessions.isLive(brokerId, now));
        if (alive.isEmpty()) {
            return;
        }
        boolean sameDisk = hasDirectoryOf(alive.get(), command);
        if (!sameDisk || sessions.hasJustSpoken(brokerId, now)) {
            sharedNodeIds.notice(brokerId, alive.get().apiAddress(), apiAddress(command), now);
        }
        if (!sameDisk) {
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "another running process is registered as broker "
                                    + brokerId
                                    + " with other directories: give each node its own node.id")
                    .asRuntimeException();
        }
    }

    /**
     * Refuses a broker that waits for its disk, without adding an entry to the log. Such a broker
     * asks again every few seconds, and each proposal is an entry.
     */
    void requireDisk(MetadataCommand.RegisterBroker command) {
        Optional<LogFailure> missing = proposer.state().missingDisk(command);
        if (missing.isPresent()) {
            missingDisks.refused(command.brokerId(), clock.nanoTime());
            throw StatusTranslator.toException(missing.get());
        }
    }

    private static Optional<HostPort> apiAddress(MetadataCommand.RegisterBroker command) {
        return command.endpoints().stream()
                .filter(endpoint -> endpoint.kind() == Endpoint.Kind.API)
                .map(Endpoint::address)
                .findFirst();
    }

    private static boolean hasDirectoryOf(
            BrokerEntry known, MetadataCommand.RegisterBroker command) {
        SortedSet<DirectoryId> claimed =
                command.directories().stream()
                        .map(MetadataCommand.DirectoryClaim::id)
                        .collect(Collectors.toCollection(TreeSet::new));
        return known.directories().stream().anyMatch(directory -> claimed.contains(directory.id()));
    }

    /** Returns node ids that two running nodes use. Thread-safe. */
    List<SharedNodeId> sharedNodeIds() {
        return sharedNodeIds.list(clock.nanoTime());
    }

    /** Returns the brokers that wait without their old disk. Thread-safe. */
    List<Integer> missingDiskBrokerIds() {
        return missingDisks.list(clock.nanoTime());
    }
}
