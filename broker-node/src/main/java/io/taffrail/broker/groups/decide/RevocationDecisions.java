// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupMemberSession.Presence;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes partitions away from members of a consumer group that have not released them in time, and
 * tells members which partitions they have lost (G3).
 */
public final class RevocationDecisions {
    private RevocationDecisions() {}

    /** Notifies a member that it no longer owns partitions. */
    public static void lose(
            CoordinatorResultBuilder draft,
            String groupId,
            String memberId,
            List<GroupPartitionPosition> partitions) {
        GroupMemberSession member = draft.roster(groupId).member(memberId).orElseThrow();
        var revoked = member.revoked();
        for (GroupPartitionPosition partition : partitions) {
            revoked = revoked.minus(partition.partition());
        }
        draft.put(groupId, draft.roster(groupId).with(member.withRevoked(revoked)));
        if (member.connected()) {
            draft.send(
                    new MemberMessage.Changed(
                            member.stream(),
                            Optional.empty(),
                            partitions.stream().map(member::named).toList(),
                            List.of(),
                            List.of()));
        }
    }

    /**
     * Takes partitions from a member that did not release them in time. It stays a member. If it is
     * missing, it may still run and cannot be notified, so it keeps them until it returns or is
     * removed (G4).
     */
    public static void expire(
            CoordinatorResultBuilder draft, String groupId, GroupMemberSession member) {
        if (member.presence() == Presence.MISSING) {
            return;
        }
        List<GroupPartitionPosition> late = new ArrayList<>();
        for (var revocation : member.revoked().entrySet()) {
            PartitionId partition = revocation.getKey();
            if (draft.now().ms() >= revocation.getValue()) {
                GroupPartitionEntry claim = draft.table().claim(groupId, partition).orElseThrow();
                late.add(draft.progress(partition, claim));
                draft.put(groupId, partition, claim.released());
            }
        }
        if (!late.isEmpty()) {
            lose(draft, groupId, member.id(), late);
            draft.put(groupId, draft.roster(groupId).toShare(GroupRoster.RebalanceNeed.NOW));
        }
    }
}
