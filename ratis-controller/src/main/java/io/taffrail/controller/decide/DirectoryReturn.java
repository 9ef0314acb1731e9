// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.Command.DirectoryClaim;
import io.taffrail.controller.decide.Command.PartitionSelector;
import io.taffrail.controller.decide.Command.RegisterBroker;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.StandIn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Steps that bring an offline directory back at feature levels 1 and 2 (P18). No command of these
 * levels clears the mark, but a registration keeps only the marks of the registration before it:
 *
 * <ol>
 *   <li>The broker is registered with a {@link StandIn} instead of its directory.
 *   <li>The stand-in is declared lost.
 *   <li>The broker is registered with its directory, which is now online. It recovers its logs.
 *   <li>It is elected where step 1 took the last place in the ELR from it.
 * </ol>
 *
 * Every build decides these commands alike. Each step follows from the state alone, so another
 * controller can continue. Pure.
 */
public final class DirectoryReturn {
    private static final int ELECTIONS_AT_ONCE = 1000;

    private DirectoryReturn() {}

    /**
     * Returns step 1 for a registered process that has opened no log. Returns empty if its
     * directory is online, or if the steps would erase a fault on which an election depends.
     */
    public static Optional<Command> begin(ControllerState state, RegisterBroker process) {
        if (process.directories().size() != 1) {
            return Optional.empty();
        }
        DirectoryClaim directory = process.directories().get(0);
        return state.image()
                .broker(process.brokerId())
                .filter(broker -> broker.incarnationId().equals(process.incarnationId()))
                .filter(
                        broker ->
                                directory
                                        .storedBrokerEpoch()
                                        .equals(OptionalLong.of(broker.brokerEpoch())))
                .filter(broker -> broker.fenced() && !broker.online(directory.id()))
                .filter(broker -> !hasFaultWithoutLeader(state.image(), broker.brokerId()))
                .map(broker -> withStandIn(process, StandIn.of(directory.id()), broker));
    }

    /** Returns step 2 or 3, or empty if the broker is not registered with a stand-in. */
    public static Optional<Command> proceed(ControllerState state, RegisterBroker process) {
        if (process.directories().size() != 1) {
            return Optional.empty();
        }
        DirectoryClaim directory = process.directories().get(0);
        DirectoryId standIn = StandIn.of(directory.id());
        return state.image()
                .broker(process.brokerId())
                .filter(broker -> broker.online(standIn))
                .map(
                        broker ->
                                state.ledger().lost().contains(standIn)
                                        ? registration(
                                                process, process.incarnationId(), directory, broker)
                                        : new Command.ReplaceDisk(broker.brokerId()));
    }

    /**
     * Returns step 4 for a broker that is alive and has reported its faults, or empty if no
     * partition waits for it. The election is unclean only in name.
     */
    public static Optional<Command> election(MetadataImage image, BrokerEntry broker) {
        List<PartitionSelector> waiting = new ArrayList<>();
        image.forEachPartition(
                partition -> {
                    if (partition.leader().isEmpty()
                            && waiting.size() < ELECTIONS_AT_ONCE
                            && waitsFor(partition, broker)) {
                        String topic =
                                image.topic(partition.topicId()).orElseThrow().topic().name();
                        waiting.add(
                                new PartitionSelector(
                                        topic,
                                        Optional.of(partition.topicId()),
                                        partition.partition()));
                    }
                });
        return waiting.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Command.ElectLeaders(true, waiting, OptionalInt.of(broker.brokerId())));
    }

    private static boolean waitsFor(PartitionEntry partition, BrokerEntry broker) {
        boolean onlyCopy = partition.replicas().size() == 1;
        return partition
                .replicaOn(broker.brokerId())
                .filter(replica -> StandIn.replacedLastMember(partition, replica))
                .filter(replica -> broker.online(replica.directoryId()))
                .map(ReplicaEntry::fault)
                .filter(fault -> onlyCopy ? fault != ReplicaFault.LOST : fault == ReplicaFault.NONE)
                .isPresent();
    }

    private static boolean hasFaultWithoutLeader(MetadataImage image, int brokerId) {
        return Draft.topics(image).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.leader().isEmpty())
                .flatMap(partition -> partition.replicaOn(brokerId).stream())
                .anyMatch(replica -> replica.fault().mayLackRecords());
    }

    private static Command withStandIn(
            RegisterBroker process, DirectoryId standIn, BrokerEntry replaced) {
        DirectoryClaim empty =
                new DirectoryClaim(standIn, OptionalLong.empty(), OptionalLong.empty(), false);
        return registration(process, standIn.uuid(), empty, replaced);
    }

    private static Command registration(
            RegisterBroker process,
            UUID incarnationId,
            DirectoryClaim directory,
            BrokerEntry replaced) {
        return new RegisterBroker(
                process.brokerId(),
                incarnationId,
                process.endpoints(),
                process.rack(),
                List.of(directory),
                process.minFeatureLevel(),
                process.maxFeatureLevel(),
                process.softwareVersion(),
                /* replaceLostDisk= */ true,
                OptionalLong.of(replaced.brokerEpoch()));
    }
}
