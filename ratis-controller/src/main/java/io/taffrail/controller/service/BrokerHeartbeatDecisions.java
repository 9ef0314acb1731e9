// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.DirectoryReturn;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.ShutdownDecision;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides which commands the heartbeats of one broker cause: to fence or unfence it, to record the
 * state of its disks, or to begin its controlled shutdown. For one thread; times in nanoseconds.
 */
final class BrokerHeartbeatDecisions {
    /** Maximum time that a leaving broker has to wait because its partitions need it (P11). */
    private static final long SHUTDOWN_PATIENCE = Duration.ofSeconds(10).toNanos();

    private OptionalLong askedToStopAt = OptionalLong.empty();
    private boolean mayAwaitElection = true;

    /**
     * Returns the commands that one heartbeat causes.
     *
     * @param mayUnfence true if the broker may be unfenced, once it is ready
     * @throws IllegalArgumentException if the heartbeat is malformed
     */
    List<MetadataCommand> commands(
            ControllerState state,
            BrokerEntry broker,
            Heartbeat heartbeat,
            boolean mayUnfence,
            long term,
            long now) {
        List<MetadataCommand> commands = new ArrayList<>();
        MetadataCommand.ChangeBrokerState disks = disks(broker, heartbeat);
        if (changes(state, broker, disks)) {
            commands.add(disks);
        }
        if (heartbeat.getShuttingDown()) {
            if (!broker.shuttingDown() && mayLeave(state, broker, now)) {
                commands.add(
                        new MetadataCommand.BeginControlledShutdown(
                                broker.brokerId(), broker.brokerEpoch()));
            }
        } else if (broker.fenced() && isReady(broker, heartbeat) && mayUnfence) {
            commands.add(
                    new MetadataCommand.UnfenceBroker(
                            broker.brokerId(), broker.brokerEpoch(), term));
        } else if (!broker.fenced() && heartbeat.getDiskHung()) {
            commands.add(
                    new MetadataCommand.FenceBroker(broker.brokerId(), broker.brokerEpoch(), term));
        } else if (mayAwaitElection
                && broker.active()
                && heartbeat.getRecovered()
                && commands.isEmpty()) {
            DirectoryReturn.election(state.image(), broker).ifPresent(commands::add);
            mayAwaitElection = !commands.isEmpty(); // the search visits every partition
        }
        return commands;
    }

    private static boolean isReady(BrokerEntry broker, Heartbeat heartbeat) {
        return heartbeat.getRecovered()
                && !heartbeat.getDiskHung()
                && heartbeat.getApplied().getIndex() >= broker.brokerEpoch();
    }

    private boolean mayLeave(ControllerState state, BrokerEntry broker, long now) {
        if (askedToStopAt.isEmpty()) {
            askedToStopAt = OptionalLong.of(now);
        }
        return now - askedToStopAt.getAsLong() >= SHUTDOWN_PATIENCE
                || !ShutdownDecision.isMissedBy(state.image(), broker.brokerId());
    }

    private static MetadataCommand.ChangeBrokerState disks(
            BrokerEntry broker, Heartbeat heartbeat) {
        SortedSet<DirectoryId> slow =
                new TreeSet<>(DirectoryIdTranslator.toModels(heartbeat.getSlowDirectoryIdsList()));
        SortedSet<DirectoryId> offline =
                new TreeSet<>(
                        DirectoryIdTranslator.toModels(heartbeat.getOfflineDirectoryIdsList()));
        return new MetadataCommand.ChangeBrokerState(
                broker.brokerId(), broker.brokerEpoch(), heartbeat.getReadOnly(), slow, offline);
    }

    private static boolean changes(
            ControllerState state, BrokerEntry broker, MetadataCommand.ChangeBrokerState disks) {
        boolean slowChanged =
                broker.directories().stream()
                        .map(BrokerEntry.Directory::id)
                        .anyMatch(id ->
                                state.ledger().slow().contains(id) != disks.slow().contains(id));
        return slowChanged
                || broker.readOnly() != disks.readOnly()
                || !broker.withOffline(disks.offline()).equals(broker);
    }
}
