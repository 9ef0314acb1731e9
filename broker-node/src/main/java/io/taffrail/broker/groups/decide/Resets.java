// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.Claim;
import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.Growth;
import io.taffrail.broker.coordinator.state.Member;
import io.taffrail.broker.coordinator.state.Message;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Progress;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Roster;
import io.taffrail.broker.coordinator.state.Tombstones;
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
 * Decisions about positions that an operator or the coordinator sets, also while members are
 * running (G1, G16).
 */
public final class Resets {
    private Resets() {}

    public static Reply reset(Draft draft, Event.Reset event) {
        String groupId = event.groupId();
        Optional<LogFailure> refusal =
                GroupRefusals.unusable(draft, groupId)
                        .or(() -> Leases.refusal(draft, groupId, LogError.GROUP_NOT_EMPTY))
                        .or(() -> Growth.ofPositions(draft, groupId, event.positions().keySet()));
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        Map<PartitionId, LogPosition> before = new TreeMap<>();
        for (PartitionId partition : event.positions().keySet()) {
            if (!draft.exists(partition)) {
                return new Reply.Refused(GroupRefusals.unknown(partition));
            }
            draft.table()
                    .claim(groupId, partition)
                    .filter(Claim::hasPosition)
                    .ifPresent(claim -> before.put(partition, claim.position()));
        }
        if (!event.validateOnly() && !event.positions().isEmpty()) {
            draft.create(groupId, OptionalLong.of(draft.now().wallMs()));
            Map<PartitionId, Claim> moved = new TreeMap<>();
            event.positions()
                    .forEach((partition, to) ->
                            moved.put(partition, moved(draft, groupId, partition, to)));
            move(draft, groupId, moved);
            moved.keySet().forEach(partition -> Expiry.renew(draft, groupId, partition));
        }
        return new Reply.Reset(before);
    }

    private static Claim moved(Draft draft, String groupId, PartitionId partition, LogPosition to) {
        long grant = draft.nextGrant();
        return draft.table()
                .claim(groupId, partition)
                .map(claim -> Tombstones.held(draft, claim.movedTo(to, grant)))
                .orElseGet(() -> Claim.startingAt(grant, to));
    }

    /** Replaces a position. The application's data stay if the offset does. */
    public static void correct(Draft draft, Event.Corrected event) {
        Optional<Claim> claim =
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
        Claim moved = claim.get().movedTo(event.to(), draft.nextGrant()).withMetadata(metadata);
        move(draft, event.groupId(), Map.of(event.partition(), moved));
    }

    /**
     * Moves the partitions under new grants. Their owners stay, and get the new grants instead of
     * the old ones.
     */
    private static void move(Draft draft, String groupId, Map<PartitionId, Claim> moved) {
        Map<String, List<Progress>> lost = new TreeMap<>();
        Map<String, List<Progress>> assigned = new TreeMap<>();
        for (var target : moved.entrySet()) {
            PartitionId partition = target.getKey();
            Optional<Claim> before = draft.table().claim(groupId, partition);
            Claim after = target.getValue();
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
        draft.share(groupId, Roster.Share.NOW);
    }

    /** Sends an owner its new grants. A revocation of these partitions ends. */
    private static void replace(
            Draft draft,
            String groupId,
            String memberId,
            List<Progress> lost,
            List<Progress> assigned) {
        Member member = draft.roster(groupId).member(memberId).orElseThrow();
        var revoked = member.revoked();
        for (Progress grant : assigned) {
            revoked = revoked.minus(grant.partition());
        }
        draft.put(groupId, draft.roster(groupId).with(member.withRevoked(revoked)));
        if (member.connected()) {
            draft.send(
                    new Message.Changed(
                            member.stream(), Optional.empty(), lost, List.of(), assigned));
        }
    }
}
