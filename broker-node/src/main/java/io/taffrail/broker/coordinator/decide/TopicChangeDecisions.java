// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupMemoryDecisions;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.groups.decide.GroupHistoryDecisions;
import io.taffrail.broker.groups.decide.GroupLeaseDecisions;
import io.taffrail.broker.groups.decide.RevocationDecisions;
import io.taffrail.broker.groups.decide.StartOffsetDecisions;
import io.taffrail.broker.transactions.decide.KafkaTransactionDecisions;
import io.taffrail.broker.transactions.decide.TransactionDecisions;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Decides what happens to consumer groups and transactions when a topic is created, gets more
 * partitions, is deleted or is restored (G7, G10, B22). Positions are deleted only after the
 * controllers have confirmed the metadata, because old metadata may lack a topic that exists.
 */
final class TopicChangeDecisions {
    private TopicChangeDecisions() {}

    static void changed(CoordinatorResultBuilder draft, CoordinatorEvent.MetadataChanged event) {
        MetadataImage before = draft.metadata();
        if (event.confirmed()) {
            KafkaTransactionDecisions.abortInDeleted(draft, event.image());
            TransactionDecisions.dropDeleted(draft, event.image());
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
                    StartOffsetDecisions.seek(draft, groupId, topic, GroupStart.EARLIEST);
                    draft.share(groupId, GroupRoster.RebalanceNeed.SOON);
                }
            }
        }
    }

    /** Stores positions without owners. Members get them when the topic appears. */
    static CoordinatorReply restore(
            CoordinatorResultBuilder draft, CoordinatorEvent.Restore event) {
        String groupId = event.groupId();
        long bytes =
                event.claims().values().stream()
                        .mapToLong(claim -> GroupHeapSizes.ofClaim(claim.metadata()))
                        .sum();
        Optional<LogFailure> refusal =
                GroupRefusals.unusable(draft, groupId)
                        .or(() ->
                                event.isEarlier()
                                        ? GroupLeaseDecisions.refusalOfChange(draft, groupId, 0)
                                        : Optional.empty())
                        .or(() -> GroupMemoryDecisions.ofStored(draft, groupId, bytes));
        if (refusal.isPresent()) {
            return new CoordinatorReply.Refused(refusal.get());
        }
        draft.create(groupId, OptionalLong.of(draft.now().wallMs()));
        event.claims()
                .forEach((partition, claim) ->
                        draft.put(groupId, partition, claim.restored(draft.nextGrant())));
        event.firstAdded()
                .ifPresent(first -> GroupHistoryDecisions.noteFirstAdded(draft, groupId, first));
        return new CoordinatorReply.Done();
    }

    /**
     * Stored data: format 2 did not keep the topics of a group, and formats 2 to 5 not their sizes.
     * Each new coordinator gets a confirmed image, and adds them then.
     */
    private static void storeNames(CoordinatorResultBuilder draft) {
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
    private static void deletePositions(
            CoordinatorResultBuilder draft, String groupId, MetadataImage image) {
        if (draft.table().topicIds(groupId).stream().allMatch(id -> image.topic(id).isPresent())) {
            return;
        }
        Map<String, List<GroupPartitionPosition>> lost = new TreeMap<>();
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
        lost.forEach(
                (owner, partitions) -> RevocationDecisions.lose(draft, groupId, owner, partitions));
    }
}
