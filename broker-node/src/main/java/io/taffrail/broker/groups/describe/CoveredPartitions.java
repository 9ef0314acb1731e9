// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.describe;

import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.cluster.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Partitions that count for a group's description, lag and reset: all partitions of its topics,
 * with or without a position (G9).
 */
public record CoveredPartitions(List<TopicImage> topics) {
    /** Finds the group's topics among those that {@code wanted} accepts. */
    public static CoveredPartitions of(
            CoordinatorState state, String groupId, Predicate<String> wanted) {
        Stream<TopicImage> stored =
                state.table().topicIds(groupId).stream()
                        .flatMap(id -> state.metadata().topic(id).stream());
        SortedMap<String, TopicImage> byName = new TreeMap<>();
        Stream.concat(stored, named(state, groupId))
                .forEach(topic -> byName.put(topic.topic().name(), topic));
        byName.keySet().removeIf(wanted.negate());
        return new CoveredPartitions(List.copyOf(byName.values()));
    }

    /**
     * Returns the topics that members read, and those that the group remembers (G7). A topic whose
     * start is just being looked up is left out, because the group may skip its records.
     */
    private static Stream<TopicImage> named(CoordinatorState state, String groupId) {
        GroupRoster roster = state.roster(groupId);
        Set<String> names = new HashSet<>(roster.topics());
        state.table().group(groupId).ifPresent(group -> names.addAll(group.knownTopics()));
        state.report(groupId).stream()
                .flatMap(report -> report.members().stream())
                .forEach(member -> member.owned().forEach(owned -> names.add(owned.topic())));
        return names.stream()
                .flatMap(name -> state.metadata().topic(name).stream())
                .filter(topic -> !roster.seeking().contains(topic.topic().topicId()));
    }

    int count() {
        return topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
    }

    public Stream<PartitionId> stream() {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(entry -> new PartitionId(entry.topicId(), entry.partition()));
    }
}
