// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupHistoryEntry;
import io.taffrail.broker.coordinator.state.GroupMemoryDecisions;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps the {@link GroupHistoryEntry} of a consumer group up to date: its highest generation, its
 * creator, and the size of each topic when the group began to read it. A change is left out if
 * there is no memory for it.
 */
public final class GroupHistoryDecisions {
    private GroupHistoryDecisions() {}

    /**
     * Kafka Connect ignores the status from a worker with a lower generation than an earlier one.
     */
    static void noteGeneration(CoordinatorResultBuilder draft, String groupId, int generation) {
        GroupHistoryEntry past = of(draft, groupId);
        store(
                draft,
                groupId,
                new GroupHistoryEntry(
                        Math.max(generation, past.generation()),
                        past.creator(),
                        past.firstAdded()));
    }

    static void noteCreator(
            CoordinatorResultBuilder draft, String groupId, Optional<String> principal) {
        GroupHistoryEntry past = of(draft, groupId);
        store(
                draft,
                groupId,
                new GroupHistoryEntry(
                        past.generation(), past.creator().or(() -> principal), past.firstAdded()));
    }

    /**
     * Stores the present size of each topic that the group has begun to read. Forgets those in
     * which it has neither positions nor members, unless it is about to assign them again.
     */
    static void noteTopics(CoordinatorResultBuilder draft, String groupId) {
        GroupHistoryEntry past = of(draft, groupId);
        Set<TopicId> read = new LinkedHashSet<>(draft.table().topicIds(groupId));
        Map<TopicId, PartitionId> known = new HashMap<>();
        past.firstAdded().forEach(each -> known.put(each.topicId(), each));
        draft.report(groupId)
                .ifPresent(report -> {
                    report.ownedTopics().stream()
                            .flatMap(name -> draft.metadata().topic(name).stream())
                            .forEach(topic -> read.add(topic.topic().topicId()));
                    if (report.topics().isEmpty()) {
                        past.firstAdded().forEach(each -> read.add(each.topicId()));
                    }
                });
        List<PartitionId> firstAdded =
                read.stream()
                        .flatMap(id ->
                                Optional.ofNullable(known.get(id))
                                        .or(() -> firstMissing(draft, id))
                                        .stream())
                        .limit(KnownTopicDecisions.MAX_NAMES)
                        .sorted()
                        .toList();
        store(draft, groupId, new GroupHistoryEntry(past.generation(), past.creator(), firstAdded));
    }

    /** Stores the first size that a restored topic had under its former id. */
    public static void noteFirstAdded(
            CoordinatorResultBuilder draft, String groupId, PartitionId first) {
        GroupHistoryEntry past = of(draft, groupId);
        List<PartitionId> firstAdded =
                Stream.concat(
                                past.firstAdded().stream()
                                        .filter(each -> !each.topicId().equals(first.topicId())),
                                Stream.of(first))
                        .sorted()
                        .toList();
        store(draft, groupId, new GroupHistoryEntry(past.generation(), past.creator(), firstAdded));
    }

    private static Optional<PartitionId> firstMissing(
            CoordinatorResultBuilder draft, TopicId topicId) {
        return draft.metadata()
                .topic(topicId)
                .map(topic -> new PartitionId(topicId, topic.partitions().size()));
    }

    private static GroupHistoryEntry of(CoordinatorResultBuilder draft, String groupId) {
        return draft.table().group(groupId).orElseThrow().past();
    }

    private static void store(
            CoordinatorResultBuilder draft, String groupId, GroupHistoryEntry past) {
        long growth = GroupHeapSizes.ofPast(past) - GroupHeapSizes.ofPast(of(draft, groupId));
        if (draft.metadata().featureLevel() >= FeatureLevel.GROUP_HISTORY
                && GroupMemoryDecisions.ofStored(draft, groupId, growth).isEmpty()) {
            draft.put(groupId, draft.table().group(groupId).orElseThrow().with(past));
        }
    }
}
