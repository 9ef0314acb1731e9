// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.GroupPast;
import io.taffrail.broker.coordinator.state.Growth;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Sizes;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decisions that store a {@link GroupPast}. */
public final class GroupPasts {
    private GroupPasts() {}

    /**
     * Kafka Connect ignores the status from a worker with a lower generation than an earlier one.
     */
    static void noteGeneration(Draft draft, String groupId, int generation) {
        GroupPast past = of(draft, groupId);
        store(
                draft,
                groupId,
                new GroupPast(
                        Math.max(generation, past.generation()),
                        past.creator(),
                        past.firstAdded()));
    }

    static void noteCreator(Draft draft, String groupId, Optional<String> principal) {
        GroupPast past = of(draft, groupId);
        store(
                draft,
                groupId,
                new GroupPast(
                        past.generation(), past.creator().or(() -> principal), past.firstAdded()));
    }

    /**
     * Stores the present size of each topic that the group has begun to read. Forgets those in
     * which it has neither positions nor members, unless it is about to assign them again.
     */
    static void noteTopics(Draft draft, String groupId) {
        GroupPast past = of(draft, groupId);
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
                        .limit(KnownTopics.MAX_NAMES)
                        .sorted()
                        .toList();
        store(draft, groupId, new GroupPast(past.generation(), past.creator(), firstAdded));
    }

    /** Stores the first size that a restored topic had under its former id. */
    public static void noteFirstAdded(Draft draft, String groupId, PartitionId first) {
        GroupPast past = of(draft, groupId);
        List<PartitionId> firstAdded =
                Stream.concat(
                                past.firstAdded().stream()
                                        .filter(each -> !each.topicId().equals(first.topicId())),
                                Stream.of(first))
                        .sorted()
                        .toList();
        store(draft, groupId, new GroupPast(past.generation(), past.creator(), firstAdded));
    }

    private static Optional<PartitionId> firstMissing(Draft draft, TopicId topicId) {
        return draft.metadata()
                .topic(topicId)
                .map(topic -> new PartitionId(topicId, topic.partitions().size()));
    }

    private static GroupPast of(Draft draft, String groupId) {
        return draft.table().group(groupId).orElseThrow().past();
    }

    private static void store(Draft draft, String groupId, GroupPast past) {
        long growth = Sizes.ofPast(past) - Sizes.ofPast(of(draft, groupId));
        if (draft.metadata().featureLevel() >= FeatureLevel.GROUP_HISTORY
                && Growth.ofStored(draft, groupId, growth).isEmpty()) {
            draft.put(groupId, draft.table().group(groupId).orElseThrow().with(past));
        }
    }
}
