// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.TopicId;
import io.taffrail.model.config.TopicDefaults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Decides when the committed positions of a consumer group expire (G13). A topic counts as unread
 * once the group has members of which none reads it. Without members that cannot be known, because
 * a program need not commit in a quiet topic.
 *
 * <p>Positions that are overdue stay while one of them lies inside its log, unless their topics set
 * a time. While memory is short, groups without such a position need not be overdue.
 *
 * <p>Positions expire for a whole group or topic, never for one partition. Otherwise an active
 * group would lose its positions in quiet partitions.
 */
public final class OffsetExpiryDecisions {
    /** Shortest time between two writes that only renew a group (G15). */
    static final long RENEW_EVERY_MS = CoordinatorDowntimeDecisions.WRITE_EVERY_MS;

    /** Time for which a group is safe from a shortage of memory. Its program may be restarting. */
    private static final long GIVE_WAY_AFTER_MS = 60_000;

    /** The same for a group with only a generation. Kafka forgets that within ten minutes. */
    private static final long GENERATION_SAFE_MS = 3_600_000;

    private OffsetExpiryDecisions() {}

    private static long expiryMsOf(CoordinatorResultBuilder draft, TopicId topicId) {
        return draft.metadata()
                .topic(topicId)
                .map(topic ->
                        TopicDefaults.groupExpiryMs(topic.topic().configs()).orElse(Long.MAX_VALUE))
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether each topic of an idle group sets a time, and all of these have passed. */
    private static boolean isEndedByTopics(CoordinatorResultBuilder draft, Overdue idle) {
        return idle.topic.isEmpty()
                && draft.table().topicIds(idle.groupId).stream()
                                .mapToLong(id -> expiryMsOf(draft, id))
                                .max()
                                .orElse(Long.MAX_VALUE)
                        < unusedMs(draft, idle.usedMs);
    }

    /** Notes a commit or a reset, also if it has changed no position. */
    public static void renew(
            CoordinatorResultBuilder draft, String groupId, PartitionId partition) {
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        long nowMs = draft.now().wallMs();
        if (nowMs - group.idleSinceMs().orElse(nowMs)
                >= Math.min(RENEW_EVERY_MS, expiryMsOf(draft, partition.topicId()) / 4)) {
            group = group.idleSince(OptionalLong.of(nowMs));
            draft.put(groupId, group);
        }
        String topic = draft.topicName(partition);
        if (group.unreadSinceMs().containsKey(topic)) {
            draft.put(groupId, group.unreadSince(group.unreadSinceMs().minus(topic)));
        }
    }

    /** Stores which topics the present members do not read. */
    public static void noteUnread(CoordinatorResultBuilder draft, String groupId) {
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
            CoordinatorResultBuilder draft, String groupId, GroupEntry group, Set<String> read) {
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

    /**
     * Positions that have not been used for the time of the expiry.
     *
     * @param topic topic that is unread, or empty for the whole group
     */
    private record Overdue(String groupId, Optional<String> topic, long usedMs) {}

    /** Returns what is overdue or must give way, the oldest first. */
    private static List<Overdue> listOverdue(CoordinatorResultBuilder draft) {
        GroupTable table = draft.table();
        List<Overdue> all = new ArrayList<>();
        for (String groupId : table.groupIds()) {
            Optional<GroupEntry> group = table.group(groupId).filter(GroupEntry::isSupported);
            if (group.isEmpty()) {
                continue;
            }
            if (group.get().idleSinceMs().isPresent()) {
                all.add(new Overdue(groupId, Optional.empty(), usedMs(table, groupId)));
            }
            group.get()
                    .unreadSinceMs()
                    .forEach((topic, sinceMs) ->
                            all.add(new Overdue(groupId, Optional.of(topic), sinceMs)));
        }
        return all.stream()
                .filter(each ->
                        isOver(draft, each.usedMs)
                                || givesWay(draft, each)
                                || isEndedByTopics(draft, each))
                .sorted(Comparator.comparingLong(Overdue::usedMs))
                .toList();
    }

    /** Returns the partitions whose log starts {@code CoordinatorEvent.LogStarts} should report. */
    public static SortedSet<PartitionId> overdue(
            CoordinatorState state,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room) {
        SortedSet<PartitionId> partitions = new TreeSet<>();
        listOverdue(new CoordinatorResultBuilder(state, now, timeouts, room))
                .forEach(each -> partitions.addAll(state.table().claims(each.groupId).keySet()));
        return partitions;
    }

    /**
     * Deletes the overdue positions that retention has passed, and those whose topics end them.
     *
     * @param logStarts those that are known. A position in another partition counts as inside its
     *     log
     * @param writers number of writers that have just expired, for the reply
     */
    public static CoordinatorReply deleteOverdue(
            CoordinatorResultBuilder draft, Map<PartitionId, Long> logStarts, int writers) {
        List<String> groups = new ArrayList<>();
        Map<String, List<String>> topics = new TreeMap<>();
        for (Overdue each : listOverdue(draft)) {
            String groupId = each.groupId;
            boolean expires =
                    isEndedByTopics(draft, each)
                            || ((isOver(draft, each.usedMs) || givesWay(draft, each))
                                    && !isInsideLog(draft, each, logStarts));
            if (!expires || draft.table().group(groupId).isEmpty()) {
                continue;
            }
            if (each.topic.isEmpty()) {
                if (isUnused(draft, groupId)) {
                    draft.delete(groupId);
                    groups.add(groupId);
                }
            } else if (OffsetDeleteDecisions.refusal(draft, groupId, List.of(each.topic.get()))
                    .isEmpty()) {
                OffsetDeleteDecisions.deleteTopics(draft, groupId, Set.of(each.topic.get()));
                topics.computeIfAbsent(groupId, none -> new ArrayList<>()).add(each.topic.get());
            }
        }
        return new CoordinatorReply.Expired(groups, topics, writers);
    }

    /** Memory is short just before the budget warns, so that useless groups never cause that. */
    private static boolean givesWay(CoordinatorResultBuilder draft, Overdue idle) {
        return idle.topic.isEmpty()
                && unusedMs(draft, idle.usedMs)
                        > (draft.table().isBare(idle.groupId)
                                ? GENERATION_SAFE_MS
                                : GIVE_WAY_AFTER_MS)
                && draft.storedBytesOfBroker() > draft.limits().storedBytesOfOneOwner() / 4 * 3;
    }

    private static boolean isInsideLog(
            CoordinatorResultBuilder draft, Overdue overdue, Map<PartitionId, Long> logStarts) {
        return draft.table().claims(overdue.groupId).entrySet().stream()
                .filter(claim ->
                        overdue.topic.map(draft.topicName(claim.getKey())::equals).orElse(true))
                .anyMatch(claim ->
                        claim.getValue().hasPosition()
                                && claim.getValue().position().offset()
                                        >= logStarts.getOrDefault(claim.getKey(), 0L));
    }

    /** Returns whether a group has no member, no lease, and no positions in a transaction. */
    public static boolean isUnused(CoordinatorResultBuilder draft, String groupId) {
        return draft.table().group(groupId).orElseThrow().lease().isEmpty()
                && draft.table().pending().of(groupId).isEmpty()
                && draft.roster(groupId).members().isEmpty();
    }

    /** Returns whether something that was last used at {@code usedMs} has expired. */
    static boolean isOver(CoordinatorResultBuilder draft, long usedMs) {
        return unusedMs(draft, usedMs) > draft.timeouts().expiryMs();
    }

    private static long unusedMs(CoordinatorResultBuilder draft, long usedMs) {
        return draft.now().soundWallMs().orElse(usedMs) - usedMs;
    }

    /** Returns the time from which the expiry of an idle group counts. */
    static long usedMs(GroupTable table, String groupId) {
        return table.claims(groupId).values().stream()
                .mapToLong(claim -> claim.commitTimeMs().orElse(0))
                .reduce(table.group(groupId).orElseThrow().idleSinceMs().orElseThrow(), Math::max);
    }
}
