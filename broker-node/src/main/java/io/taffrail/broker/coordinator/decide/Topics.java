// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.Growth;
import io.taffrail.broker.coordinator.state.Progress;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Roster;
import io.taffrail.broker.coordinator.state.Sizes;
import io.taffrail.broker.groups.decide.GroupPasts;
import io.taffrail.broker.groups.decide.Leases;
import io.taffrail.broker.groups.decide.Revocations;
import io.taffrail.broker.groups.decide.Starts;
import io.taffrail.broker.transactions.decide.Stages;
import io.taffrail.broker.transactions.decide.Transactions;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Decisions about topics that are created, grow, are deleted and return (G7, G10, B22). */
final class Topics {
    private Topics() {}

    static void changed(Draft draft, Event.MetadataChanged event) {
        MetadataImage before = draft.metadata();
        if (event.confirmed()) {
            Stages.abortInDeleted(draft, event.image());
            Transactions.dropDeleted(draft, event.image());
            for (String groupId : List.copyOf(draft.table().groupIds())) {
                deletePositions(draft, groupId, event.image());
            }
        }
        draft.metadata(event.image());
        if (event.confirmed() || event.image().featureLevel() > before.featureLevel()) {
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

    /** Stores positions without owners. Members get them when the topic appears. */
    static Reply restore(Draft draft, Event.Restore event) {
        String groupId = event.groupId();
        long bytes =
                event.claims().values().stream()
                        .mapToLong(claim -> Sizes.ofClaim(claim.metadata()))
                        .sum();
        Optional<LogFailure> refusal =
                GroupRefusals.unusable(draft, groupId)
                        .or(() ->
                                event.isEarlier()
                                        ? Leases.refusalOfChange(draft, groupId, 0)
                                        : Optional.empty())
                        .or(() -> Growth.ofStored(draft, groupId, bytes));
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        draft.create(groupId, OptionalLong.of(draft.now().wallMs()));
        event.claims()
                .forEach((partition, claim) ->
                        draft.put(groupId, partition, claim.restored(draft.nextGrant())));
        event.firstAdded().ifPresent(first -> GroupPasts.noteFirstAdded(draft, groupId, first));
        return new Reply.Done();
    }

    /**
     * Stored data: format 2 did not keep the topics of a group, and formats 2 to 5 not their sizes.
     * Each new coordinator gets a confirmed image, and adds them then.
     */
    private static void storeNames(Draft draft) {
        for (String groupId : draft.table().groupIds()) {
            if (draft.table()
                    .group(groupId)
                    .filter(group ->
                            group.knownTopics().isEmpty() || group.past().firstAdded().isEmpty())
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
        if (draft.table().topicIds(groupId).stream().allMatch(id -> image.topic(id).isPresent())) {
            return;
        }
        Map<String, List<Progress>> lost = new TreeMap<>();
        for (var claim : draft.table().claims(groupId).entrySet()) {
            TopicId topicId = claim.getKey().topicId();
            if (image.topic(topicId).isPresent() || image.tiers().backups().awaits(topicId)) {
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
