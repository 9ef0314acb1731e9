// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.controller.decide.MetadataCommand.RegisterBroker;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.StandInDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Finishes bringing an offline data directory back, in a cluster whose stored data is from feature
 * level 1 or 2 (P18). At those levels this took four steps. A cluster may have stopped between two
 * of them, so this class finishes what step 1 began:
 *
 * <ol>
 *   <li>The broker is registered with a {@link StandInDirectory} instead of its directory.
 *   <li>The stand-in is declared lost.
 *   <li>The broker is registered with its directory, which is now online. It recovers its logs.
 *   <li>It is elected where step 1 took the last place in the ELR from it.
 * </ol>
 *
 * Each step follows from the state alone. Pure.
 */
public final class DirectoryReturn {
    private static final int ELECTIONS_AT_ONCE = 1000;

    private DirectoryReturn() {}

    /** Returns step 2 or 3, or empty if the broker is not registered with a stand-in. */
    public static Optional<MetadataCommand> proceed(ControllerState state, RegisterBroker process) {
        if (process.directories().size() != 1) {
            return Optional.empty();
        }
        DirectoryId standIn = StandInDirectory.of(process.directories().get(0).id());
        return state.image()
                .broker(process.brokerId())
                .filter(broker -> broker.online(standIn))
                .map(broker ->
                        state.ledger().lost().contains(standIn)
                                ? registration(process, broker)
                                : new MetadataCommand.ReplaceDisk(broker.brokerId()));
    }

    /**
     * Returns step 4 for a broker that is alive and has reported its faults, or empty if no
     * partition waits for it. The election is unclean only in name.
     */
    public static Optional<MetadataCommand> election(MetadataImage image, BrokerEntry broker) {
        List<PartitionSelector> waiting = new ArrayList<>();
        image.forEachPartition(partition -> {
            if (partition.leader().isEmpty()
                    && waiting.size() < ELECTIONS_AT_ONCE
                    && waitsFor(partition, broker)) {
                String topic = image.topic(partition.topicId()).orElseThrow().topic().name();
                waiting.add(
                        new PartitionSelector(
                                topic, Optional.of(partition.topicId()), partition.partition()));
            }
        });
        return waiting.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new MetadataCommand.ElectLeaders(
                                true, waiting, OptionalInt.of(broker.brokerId())));
    }

    private static boolean waitsFor(PartitionEntry partition, BrokerEntry broker) {
        boolean onlyCopy = partition.replicas().size() == 1;
        return partition
                .replicaOn(broker.brokerId())
                .filter(replica -> StandInDirectory.replacedLastMember(partition, replica))
                .filter(replica -> broker.online(replica.directoryId()))
                .map(ReplicaEntry::fault)
                .filter(fault -> onlyCopy ? fault != ReplicaFault.LOST : fault == ReplicaFault.NONE)
                .isPresent();
    }

    private static MetadataCommand registration(RegisterBroker process, BrokerEntry replaced) {
        return new RegisterBroker(
                process.brokerId(),
                process.incarnationId(),
                process.endpoints(),
                process.rack(),
                process.directories(),
                process.minFeatureLevel(),
                process.maxFeatureLevel(),
                process.softwareVersion(),
                /* replaceLostDisk= */ true,
                OptionalLong.of(replaced.brokerEpoch()));
    }
}
