// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupMemoryDecisions;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TombstoneHoldDecisions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Decides about positions of a consumer group that an operator resets or the coordinator corrects
 * (G1, G16). This also works while members are running: a moved partition gets a new grant, so that
 * a commit under the old one cannot undo the change.
 */
public final class OffsetResetDecisions {
    private OffsetResetDecisions() {}

    public static CoordinatorReply reset(
            CoordinatorResultBuilder draft, CoordinatorEvent.Reset event) {
        String groupId = event.groupId();
        Optional<LogFailure> refusal =
                GroupRefusals.unusable(draft, groupId)
                        .or(() ->
                                GroupLeaseDecisions.refusal(
                                        draft, groupId, LogError.GROUP_NOT_EMPTY))
                        .or(() ->
                                GroupMemoryDecisions.ofPositions(
                                        draft, groupId, event.positions().keySet()));
        if (refusal.isPresent()) {
            return new CoordinatorReply.Refused(refusal.get());
        }
        Map<PartitionId, LogPosition> before = new TreeMap<>();
        for (PartitionId partition : event.positions().keySet()) {
            if (!draft.exists(partition)) {
                return new CoordinatorReply.Refused(GroupRefusals.unknown(partition));
            }
            draft.table()
                    .claim(groupId, partition)
                    .filter(GroupPartitionEntry::hasPosition)
                    .ifPresent(claim -> before.put(partition, claim.position()));
        }
        if (!event.validateOnly() && !event.positions().isEmpty()) {
            draft.create(groupId, OptionalLong.of(draft.now().wallMs()));
            Map<PartitionId, GroupPartitionEntry> moved = new TreeMap<>();
            event.positions()
                    .forEach((partition, to) ->
                            moved.put(partition, moved(draft, groupId, partition, to)));
            move(draft, groupId, moved);
            moved.keySet()
                    .forEach(partition -> OffsetExpiryDecisions.renew(draft, groupId, partition));
        }
        return new CoordinatorReply.Reset(before);
    }

    private static GroupPartitionEntry moved(
            CoordinatorResultBuilder draft, String groupId, PartitionId partition, LogPosition to) {
        long grant = draft.nextGrant();
        return draft.table()
                .claim(groupId, partition)
                .map(claim -> TombstoneHoldDecisions.held(draft, claim.movedTo(to, grant)))
                .orElseGet(() -> GroupPartitionEntry.startingAt(grant, to));
    }

    /** Replaces a position. The application's data stay if the offset does. */
    public static void correct(CoordinatorResultBuilder draft, CoordinatorEvent.Corrected event) {
        Optional<GroupPartitionEntry> claim =
                draft.table()
                        .claim(event.groupId(), event.partition())
                        .filter(stored ->
                                stored.hasPosition() && stored.position().equals(event.from()));
        if (claim.isEmpty() || !draft.exists(event.partition())) {
            return;
        }
        if (event.onlyAddsEpoch()) {
            draft.put(event.groupId(), event.partition(), claim.get().found(event.to()));
            return;
        }
        String metadata =
                event.from().offset() == event.to().offset() ? claim.get().metadata() : "";
        GroupPartitionEntry moved =
                claim.get().movedTo(event.to(), draft.nextGrant()).withMetadata(metadata);
        move(draft, event.groupId(), Map.of(event.partition(), moved));
    }

    /**
     * Moves the partitions under new grants. Their owners stay, and get the new grants instead of
     * the old ones.
     */
    private static void move(
            CoordinatorResultBuilder draft,
            String groupId,
            Map<PartitionId, GroupPartitionEntry> moved) {
        Map<String, List<GroupPartitionPosition>> lost = new TreeMap<>();
        Map<String, List<GroupPartitionPosition>> assigned = new TreeMap<>();
        for (var target : moved.entrySet()) {
            PartitionId partition = target.getKey();
            Optional<GroupPartitionEntry> before = draft.table().claim(groupId, partition);
            GroupPartitionEntry after = target.getValue();
            draft.put(groupId, partition, after);
            if (before.isPresent() && draft.roster(groupId).owns(after)) {
                String owner = after.owner().orElseThrow();
                lost.computeIfAbsent(owner, none -> new ArrayList<>())
                        .add(draft.progress(partition, before.get()));
                assigned.computeIfAbsent(owner, none -> new ArrayList<>())
                        .add(draft.progress(partition, after));
            }
        }
        assigned.forEach(
                (owner, grants) -> replace(draft, groupId, owner, lost.get(owner), grants));
        draft.share(groupId, GroupRoster.RebalanceNeed.NOW);
    }

    /** Sends an owner its new grants. A revocation of these partitions ends. */
    private static void replace(
            CoordinatorResultBuilder draft,
            String groupId,
            String memberId,
            List<GroupPartitionPosition> lost,
            List<GroupPartitionPosition> assigned) {
        GroupMemberSession member = draft.roster(groupId).member(memberId).orElseThrow();
        var revoked = member.revoked();
        for (GroupPartitionPosition grant : assigned) {
            revoked = revoked.minus(grant.partition());
        }
        draft.put(groupId, draft.roster(groupId).with(member.withRevoked(revoked)));
        if (member.connected()) {
            draft.send(
                    new MemberMessage.Changed(
                            member.stream(), Optional.empty(), lost, List.of(), assigned));
        }
    }
}
