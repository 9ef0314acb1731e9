// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the partitions that the metadata assigns to this broker. A replica counts only if it is
 * assigned to the broker's present data directory.
 */
final class LocalAssignments {
    private final ReplicaEnvironment environment;

    LocalAssignments(ReplicaEnvironment environment) {
        this.environment = environment;
    }

    boolean isHere(PartitionEntry partition) {
        return partition
                .replicaOn(environment.brokerId())
                .map(ReplicaEntry::directoryId)
                .filter(environment.directoryId()::equals)
                .isPresent();
    }

    /** Returns whether {@code image} still places a replica here. */
    boolean isHere(TopicPartition partition, MetadataImage image) {
        Optional<PartitionEntry> entry =
                image.partition(partition.topicId(), partition.partition());
        return entry.filter(this::isHere).isPresent();
    }

    /**
     * Returns whether the replica here was removed between two states, and a move adds it again.
     */
    boolean isAddedAgain(PartitionEntry before, PartitionEntry now) {
        return now.adding().contains(environment.brokerId())
                && placedIndex(before) != placedIndex(now);
    }

    private long placedIndex(PartitionEntry partition) {
        return partition.replicaOn(environment.brokerId()).orElseThrow().placedIndex();
    }

    /** Returns all partitions that {@code image} places here. */
    List<PartitionEntry> of(MetadataImage image) {
        List<PartitionEntry> here = new ArrayList<>();
        image.forEachPartition(partition -> {
            if (isHere(partition)) {
                here.add(partition);
            }
        });
        return here;
    }

    /** Returns the names of the directories that hold the partitions' logs. */
    static Set<String> directoryNames(List<PartitionEntry> partitions, MetadataImage image) {
        Set<String> names = new HashSet<>();
        partitions.forEach(partition -> names.add(named(partition, image).directoryName()));
        return names;
    }

    /** Returns the id of a partition, together with the name of its topic. */
    static TopicPartition named(PartitionEntry partition, MetadataImage image) {
        String topic = image.topic(partition.topicId()).orElseThrow().topic().name();
        return new TopicPartition(topic, partition.topicId(), partition.partition());
    }
}
