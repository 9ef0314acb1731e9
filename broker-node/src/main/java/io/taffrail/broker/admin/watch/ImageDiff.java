// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Difference between two metadata images. Images share the objects of unchanged topics, so
 * comparing references is enough for most topics. The streams are lazy, so that a large cluster is
 * never listed in memory.
 */
final class ImageDiff {
    private final MetadataImage before;
    private final MetadataImage now;
    private final Set<Integer> affectedBrokers;

    ImageDiff(MetadataImage before, MetadataImage now) {
        this.before = before;
        this.now = now;
        this.affectedBrokers = affectedBrokers(before, now);
    }

    /** Returns the brokers that are new or changed, ordered by id. */
    Stream<BrokerEntry> changedBrokers() {
        return now.brokers().stream()
                .filter(broker -> !before.broker(broker.brokerId()).equals(Optional.of(broker)));
    }

    /** Returns the ids of brokers that are no longer registered. */
    Stream<Integer> removedBrokers() {
        return before.brokers().stream()
                .map(BrokerEntry::brokerId)
                .filter(brokerId -> now.broker(brokerId).isEmpty());
    }

    /**
     * Returns the topics that are new, changed, or have a different number of partitions, ordered
     * by name.
     */
    Stream<TopicImage> changedTopics() {
        return topics(now).filter(this::differs);
    }

    private boolean differs(TopicImage topic) {
        Optional<TopicImage> old = before.topic(topic.topic().topicId());
        if (old.isPresent() && same(old.get(), topic)) {
            return false;
        }
        return !old.map(TopicImage::topic).equals(Optional.of(topic.topic()))
                || old.get().partitions().size() != topic.partitions().size();
    }

    /** Returns the deleted topics, including those whose name another topic has now. */
    Stream<TopicImage> deletedTopics() {
        return topics(before).filter(topic -> now.topic(topic.topic().topicId()).isEmpty());
    }

    /**
     * Returns the partitions that are new or changed, and those with a replica on a broker that
     * became available or unavailable. Ordered by topic name and partition number.
     */
    Stream<PartitionEntry> changedPartitions() {
        return topics(now).flatMap(this::changedPartitions);
    }

    private Stream<PartitionEntry> changedPartitions(TopicImage topic) {
        Optional<TopicImage> old = before.topic(topic.topic().topicId());
        if (affectedBrokers.isEmpty() && old.isPresent() && same(old.get(), topic)) {
            return Stream.empty();
        }
        return topic.partitions().stream()
                .filter(partition ->
                        !unchanged(old, partition)
                                || partition.replicas().stream()
                                        .anyMatch(replica ->
                                                affectedBrokers.contains(replica.brokerId())));
    }

    private static boolean unchanged(Optional<TopicImage> old, PartitionEntry partition) {
        return old.flatMap(topic -> topic.partition(partition.partition()))
                .filter(entry -> same(entry, partition) || entry.equals(partition))
                .isPresent();
    }

    private static Stream<TopicImage> topics(MetadataImage image) {
        return image.topicIdsByName().values().stream().map((TopicId id) -> image.topic(id).get());
    }

    /**
     * Returns the brokers whose replicas came online or went offline, completely or in some
     * directories.
     */
    private static Set<Integer> affectedBrokers(MetadataImage before, MetadataImage now) {
        Set<Integer> affected = new HashSet<>();
        for (MetadataImage image : List.of(before, now)) {
            for (BrokerEntry broker : image.brokers()) {
                int id = broker.brokerId();
                if (!Objects.equals(serving(before, id), serving(now, id))) {
                    affected.add(id);
                }
            }
        }
        return affected;
    }

    private static Optional<List<BrokerEntry.Directory>> serving(MetadataImage image, int id) {
        return image.broker(id).filter(broker -> !broker.fenced()).map(BrokerEntry::directories);
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private static <T> boolean same(T one, T other) {
        return one == other;
    }
}
