// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.Claim;
import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Member;
import io.taffrail.broker.coordinator.state.Member.Presence;
import io.taffrail.broker.coordinator.state.Message;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Progress;
import io.taffrail.broker.coordinator.state.Roster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decisions about partitions that members must release, or have lost (G3). */
public final class Revocations {
    private Revocations() {}

    /** Notifies a member that it no longer owns partitions. */
    public static void lose(
            Draft draft, String groupId, String memberId, List<Progress> partitions) {
        Member member = draft.roster(groupId).member(memberId).orElseThrow();
        var revoked = member.revoked();
        for (Progress partition : partitions) {
            revoked = revoked.minus(partition.partition());
        }
        draft.put(groupId, draft.roster(groupId).with(member.withRevoked(revoked)));
        if (member.connected()) {
            draft.send(
                    new Message.Changed(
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
    public static void expire(Draft draft, String groupId, Member member) {
        if (member.presence() == Presence.MISSING) {
            return;
        }
        List<Progress> late = new ArrayList<>();
        for (var revocation : member.revoked().entrySet()) {
            PartitionId partition = revocation.getKey();
            if (draft.now().ms() >= revocation.getValue()) {
                Claim claim = draft.table().claim(groupId, partition).orElseThrow();
                late.add(draft.progress(partition, claim));
                draft.put(groupId, partition, claim.released());
            }
        }
        if (!late.isEmpty()) {
            lose(draft, groupId, member.id(), late);
            draft.put(groupId, draft.roster(groupId).toShare(Roster.Share.NOW));
        }
    }
}
