// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.groups.decide.GroupLeaseDecisions;
import io.taffrail.broker.groups.decide.GroupMembershipDecisions;
import io.taffrail.broker.groups.decide.OffsetExpiryDecisions;
import io.taffrail.broker.groups.decide.RevocationDecisions;
import io.taffrail.broker.groups.decide.StartOffsetDecisions;
import io.taffrail.broker.transactions.writers.WriterLifecycleDecisions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides what follows from the passing of time at a coordinator (G4, G13). It sends heartbeats,
 * removes silent members, ends overdue revocations and leases, and regularly cleans up unused
 * groups and writers.
 */
final class CoordinatorTimeoutDecisions {
    private CoordinatorTimeoutDecisions() {}

    static CoordinatorReply tick(CoordinatorResultBuilder draft) {
        for (String groupId : List.copyOf(draft.groupsWithMembers())) {
            for (GroupMemberSession member : List.copyOf(draft.roster(groupId).all())) {
                lookAfter(draft, groupId, member);
            }
            StartOffsetDecisions.seekAgain(draft, groupId);
            if (draft.roster(groupId).isToBeShared(draft.now().ms())) {
                draft.put(groupId, draft.roster(groupId)); // so that this decision shares them
            }
        }
        GroupLeaseDecisions.expire(draft);
        return draft.takeCleanUp() ? cleanUpAll(draft) : new CoordinatorReply.None();
    }

    private static CoordinatorReply cleanUpAll(CoordinatorResultBuilder draft) {
        int writers = WriterLifecycleDecisions.cleanUp(draft);
        List.copyOf(draft.table().groupIds()).forEach(groupId -> cleanUp(draft, groupId));
        CoordinatorReply expired = OffsetExpiryDecisions.deleteOverdue(draft, Map.of(), writers);
        List.copyOf(draft.groupsWithMembers()).forEach(groupId -> seekMissing(draft, groupId));
        return expired;
    }

    /**
     * Starts the partitions for which there was no room (G18), without skipping what arrived since.
     */
    private static void seekMissing(CoordinatorResultBuilder draft, String groupId) {
        for (String topic : draft.roster(groupId).topics()) {
            StartOffsetDecisions.seek(draft, groupId, topic, GroupStart.EARLIEST);
        }
    }

    private static void lookAfter(
            CoordinatorResultBuilder draft, String groupId, GroupMemberSession member) {
        long nowMs = draft.now().ms();
        if (nowMs >= member.deadlineMs()) {
            if (member.connected()) {
                draft.end(
                        member.stream(),
                        Optional.of(
                                LogFailure.of(
                                        LogError.RECONNECT,
                                        "the member was silent for %d ms"
                                                .formatted(draft.timeouts().sessionMs()))));
            }
            GroupMembershipDecisions.remove(draft, groupId, member.id());
            return;
        }
        RevocationDecisions.expire(draft, groupId, member);
        if (member.connected() && nowMs >= member.heartbeatMs()) {
            draft.heartbeat(member.stream());
            GroupMemberSession present = draft.roster(groupId).member(member.id()).orElseThrow();
            draft.put(
                    groupId,
                    draft.roster(groupId)
                            .with(present.nextHeartbeat(nowMs + draft.timeouts().heartbeatMs())));
        }
    }

    /** Notes what is unused, and deletes what is left of a group without its own record. */
    private static void cleanUp(CoordinatorResultBuilder draft, String groupId) {
        Optional<GroupEntry> group = draft.table().group(groupId);
        if (group.isEmpty()) {
            draft.delete(groupId);
            return;
        }
        if (!group.get().isSupported()) {
            return;
        }
        if (group.get().idleSinceMs().isEmpty() && OffsetExpiryDecisions.isUnused(draft, groupId)) {
            // The members of the last coordinator have not returned.
            draft.put(groupId, group.get().idleSince(OptionalLong.of(draft.now().wallMs())));
        }
        OffsetExpiryDecisions.noteUnread(draft, groupId);
    }
}
