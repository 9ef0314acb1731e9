// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Decisions about topics that are created, grow and are deleted (G7, G10). */
final class Topics {
    private Topics() {}

    static void changed(Draft draft, Event.MetadataChanged event) {
        MetadataImage before = draft.metadata();
        if (event.confirmed()) {
            Transactions.dropDeleted(draft, event.image());
            for (String groupId : List.copyOf(draft.table().groupIds())) {
                deletePositions(draft, groupId, event.image());
            }
        }
        draft.metadata(event.image());
        if (event.confirmed()) {
            storeNames(draft);
        }
        for (String groupId : List.copyOf(draft.groupsWithMembers())) {
            for (String topic : draft.roster(groupId).topics()) {
                if (!Extent.of(event.image(), topic).equals(Extent.of(before, topic))) {
                    Starts.seek(draft, groupId, topic, GroupStart.EARLIEST);
                    draft.share(groupId, Roster.Share.SOON);
                }
            }
        }
    }

    /**
     * Stored data: format 2 did not keep the topics of a group. Each new coordinator gets a
     * confirmed image, and adds them then.
     */
    private static void storeNames(Draft draft) {
        for (String groupId : draft.table().groupIds()) {
            if (draft.table()
                    .group(groupId)
                    .filter(group -> group.knownTopics().isEmpty())
                    .isPresent()) {
                draft.topicsChanged(groupId);
            }
        }
    }

    /** Partitions of a topic. */
    private record Extent(TopicId topicId, int partitions) {
        static Optional<Extent> of(MetadataImage image, String name) {
            return image.topic(name)
                    .map(topic -> new Extent(topic.topic().topicId(), topic.partitions().size()));
        }
    }

    /** Deletes the positions of topics that no longer exist. Owners lose these partitions. */
    private static void deletePositions(Draft draft, String groupId, MetadataImage image) {
        Map<String, List<Progress>> lost = new TreeMap<>();
        for (var claim : draft.table().claims(groupId).entrySet()) {
            if (image.topic(claim.getKey().topicId()).isPresent()) {
                continue;
            }
            if (draft.roster(groupId).owns(claim.getValue())) {
                lost.computeIfAbsent(
                                claim.getValue().owner().orElseThrow(), none -> new ArrayList<>())
                        .add(draft.progress(claim.getKey(), claim.getValue()));
            }
            draft.delete(groupId, claim.getKey());
        }
        lost.forEach((owner, partitions) -> Revocations.lose(draft, groupId, owner, partitions));
    }
}
