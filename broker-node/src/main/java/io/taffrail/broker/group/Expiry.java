// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Decisions about the time from which positions expire (G13). A topic counts as unread once the
 * group has members of which none reads it. Without members that cannot be known, because a program
 * need not commit in a quiet topic.
 */
final class Expiry {
    /** Shortest time between two writes that only renew a group (G15). */
    static final long RENEW_EVERY_MS = Downtime.WRITE_EVERY_MS;

    private Expiry() {}

    /** Notes a commit or a reset, also if it has changed no position. */
    static void renew(Draft draft, String groupId, PartitionId partition) {
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        long nowMs = draft.now().wallMs();
        if (nowMs - group.idleSinceMs().orElse(nowMs) >= RENEW_EVERY_MS) {
            group = group.idleSince(OptionalLong.of(nowMs));
            draft.put(groupId, group);
        }
        String topic = draft.topicName(partition);
        if (group.unreadSinceMs().containsKey(topic)) {
            draft.put(groupId, group.unreadSince(group.unreadSinceMs().minus(topic)));
        }
    }

    /** Stores which topics the present members do not read. */
    static void noteUnread(Draft draft, String groupId) {
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        Optional<LeaseReport> report = draft.report(groupId);
        if (!draft.roster(groupId).members().isEmpty()) {
            noteUnread(draft, groupId, group, draft.roster(groupId).topics());
        } else if (report.isPresent() && !report.get().rebalancing()) {
            noteUnread(
                    draft,
                    groupId,
                    group,
                    report.get().topics().orElseGet(() -> Set.copyOf(group.knownTopics())));
        }
    }

    private static void noteUnread(
            Draft draft, String groupId, GroupEntry group, Set<String> read) {
        PSortedMap<String, Long> sinceMs = TreePMap.empty();
        for (String topic : group.knownTopics()) {
            if (!read.contains(topic)) {
                sinceMs =
                        sinceMs.plus(
                                topic,
                                group.unreadSinceMs().getOrDefault(topic, draft.now().wallMs()));
            }
        }
        draft.put(groupId, group.unreadSince(sinceMs));
    }

    /** Deletes the positions in topics that were unread for too long. Returns these topics. */
    static List<String> deleteUnread(Draft draft, String groupId) {
        noteUnread(draft, groupId);
        List<String> expired =
                draft.table().group(groupId).orElseThrow().unreadSinceMs().entrySet().stream()
                        .filter(unread -> isOver(draft, unread.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
        if (expired.isEmpty() || Deletions.refusal(draft, groupId, expired).isPresent()) {
            return List.of();
        }
        Deletions.deleteTopics(draft, groupId, Set.copyOf(expired));
        return expired;
    }

    /** Returns whether something that was last used at {@code usedMs} has expired. */
    static boolean isOver(Draft draft, long usedMs) {
        return draft.now().soundWallMs().orElse(usedMs) - usedMs > draft.timeouts().expiryMs();
    }
}
