// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupMemoryDecisions;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which topic names a consumer group remembers. Committed positions are deleted with their
 * topic, so only the name shows that a topic was created after the group began to read it (G7). The
 * group reads such a topic from its first record.
 */
public final class KnownTopicDecisions {
    /** Maximum number of names for one group, which keeps its record small. */
    static final int MAX_NAMES = 1_000;

    private KnownTopicDecisions() {}

    static boolean contains(CoordinatorResultBuilder draft, String groupId, String topic) {
        return draft.table()
                .group(groupId)
                .filter(group -> Collections.binarySearch(group.knownTopics(), topic) >= 0)
                .isPresent();
    }

    /**
     * Stores the topics that the group reads, those that it waits for, and those that it knew
     * before. If they are too many, they count in this order. Also notes which of them are unread
     * (G13).
     */
    public static void store(CoordinatorResultBuilder draft, String groupId) {
        Optional<GroupEntry> group = draft.table().group(groupId).filter(GroupEntry::isSupported);
        MetadataImage image = draft.metadata();
        if (group.isEmpty()) {
            return;
        }
        Set<String> names = new LinkedHashSet<>();
        for (TopicId topicId : draft.table().topicIds(groupId)) {
            image.topic(topicId).ifPresent(topic -> names.add(topic.topic().name()));
        }
        draft.roster(groupId).topics().stream()
                .filter(topic -> image.topic(topic).isEmpty())
                .forEach(names::add);
        names.addAll(group.get().knownTopics());
        GroupEntry knowing = group.get().knowing(names.stream().limit(MAX_NAMES).sorted().toList());
        long growth =
                GroupHeapSizes.ofTopics(knowing.knownTopics())
                        - GroupHeapSizes.ofTopics(group.get().knownTopics());
        if (GroupMemoryDecisions.ofStored(draft, groupId, growth).isEmpty()) {
            draft.put(groupId, knowing);
        }
        OffsetExpiryDecisions.noteUnread(draft, groupId);
        GroupHistoryDecisions.noteTopics(draft, groupId);
        draft.roster(groupId).all().stream()
                .findFirst()
                .ifPresent(member ->
                        GroupHistoryDecisions.noteCreator(
                                draft, groupId, member.terms().principal()));
    }

    /** Removes names, so that these topics no longer count for lag and resets (G9). */
    static void forget(CoordinatorResultBuilder draft, String groupId, Set<String> topics) {
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        draft.put(
                groupId,
                group.knowing(
                        group.knownTopics().stream()
                                .filter(name -> !topics.contains(name))
                                .toList()));
        draft.topicsChanged(groupId); // other names may have room now
    }
}
