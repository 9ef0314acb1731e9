// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.Member;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.groups.decide.Expiry;
import io.taffrail.broker.groups.decide.Leases;
import io.taffrail.broker.groups.decide.Memberships;
import io.taffrail.broker.groups.decide.Revocations;
import io.taffrail.broker.groups.decide.Starts;
import io.taffrail.broker.transactions.writers.Writers;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Decisions that follow from the passing of time (G4, G13). */
final class Timeouts {
    private Timeouts() {}

    static Reply tick(Draft draft) {
        for (String groupId : List.copyOf(draft.groupsWithMembers())) {
            for (Member member : List.copyOf(draft.roster(groupId).all())) {
                lookAfter(draft, groupId, member);
            }
            Starts.seekAgain(draft, groupId);
            if (draft.roster(groupId).isToBeShared(draft.now().ms())) {
                draft.put(groupId, draft.roster(groupId)); // so that this decision shares them
            }
        }
        Leases.expire(draft);
        return draft.takeCleanUp() ? cleanUpAll(draft) : new Reply.None();
    }

    private static Reply cleanUpAll(Draft draft) {
        int writers = Writers.cleanUp(draft);
        List.copyOf(draft.table().groupIds()).forEach(groupId -> cleanUp(draft, groupId));
        Reply expired = Expiry.deleteOverdue(draft, Map.of(), writers);
        List.copyOf(draft.groupsWithMembers()).forEach(groupId -> seekMissing(draft, groupId));
        return expired;
    }

    /**
     * Starts the partitions for which there was no room (G18), without skipping what arrived since.
     */
    private static void seekMissing(Draft draft, String groupId) {
        for (String topic : draft.roster(groupId).topics()) {
            Starts.seek(draft, groupId, topic, GroupStart.EARLIEST);
        }
    }

    private static void lookAfter(Draft draft, String groupId, Member member) {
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
            Memberships.remove(draft, groupId, member.id());
            return;
        }
        Revocations.expire(draft, groupId, member);
        if (member.connected() && nowMs >= member.heartbeatMs()) {
            draft.heartbeat(member.stream());
            Member present = draft.roster(groupId).member(member.id()).orElseThrow();
            draft.put(
                    groupId,
                    draft.roster(groupId)
                            .with(present.nextHeartbeat(nowMs + draft.timeouts().heartbeatMs())));
        }
    }

    /** Notes what is unused, and deletes what is left of a group without its own record. */
    private static void cleanUp(Draft draft, String groupId) {
        Optional<GroupEntry> group = draft.table().group(groupId);
        if (group.isEmpty()) {
            draft.delete(groupId);
            return;
        }
        if (!group.get().isSupported()) {
            return;
        }
        if (group.get().idleSinceMs().isEmpty() && Expiry.isUnused(draft, groupId)) {
            // The members of the last coordinator have not returned.
            draft.put(groupId, group.get().idleSince(OptionalLong.of(draft.now().wallMs())));
        }
        Expiry.noteUnread(draft, groupId);
    }
}
