// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * Postpones the expiry of groups, positions and writers by the time in which no coordinator ran,
 * because clients could not use them then (G13). A coordinator writes regularly while something can
 * expire, so a longer gap in its log is time in which it did not run.
 */
public final class CoordinatorDowntimeDecisions {
    /** Time without a write after which a coordinator decides {@link CoordinatorEvent.Running}. */
    public static final long WRITE_EVERY_MS = Duration.ofMinutes(10).toMillis();

    private CoordinatorDowntimeDecisions() {}

    public static void running(CoordinatorResultBuilder draft, CoordinatorEvent.Running event) {
        if (event.silentMs() > 2 * WRITE_EVERY_MS) {
            postpone(draft, event.silentMs());
        }
        anyThatExpires(draft.table()).ifPresent(draft::write);
    }

    private static void postpone(CoordinatorResultBuilder draft, long byMs) {
        GroupTable table = draft.table();
        LongUnaryOperator later =
                usedMs -> Math.max(usedMs, Math.min(usedMs + byMs, draft.now().wallMs()));
        for (String groupId : expiringGroups(table).toList()) {
            GroupEntry group = table.group(groupId).orElseThrow();
            if (group.idleSinceMs().isPresent()) {
                long sinceMs = later.applyAsLong(OffsetExpiryDecisions.usedMs(table, groupId));
                group = group.idleSince(OptionalLong.of(sinceMs));
            }
            SortedMap<String, Long> unread = new TreeMap<>(group.unreadSinceMs());
            unread.replaceAll((topic, sinceMs) -> later.applyAsLong(sinceMs));
            draft.put(groupId, group.unreadSince(TreePMap.from(unread)));
        }
        table.writers()
                .all()
                .forEach((id, writer) ->
                        draft.put(id, writer.usedAt(later.applyAsLong(writer.usedTimeMs()))));
    }

    /** Returns a record that changes nothing. */
    private static Optional<GroupRecord> anyThatExpires(GroupTable table) {
        Optional<String> groupId = expiringGroups(table).findFirst();
        if (groupId.isPresent()) {
            return Optional.of(new GroupRecord.OfGroup(groupId.get(), table.group(groupId.get())));
        }
        return table.writers().all().keySet().stream()
                .findFirst()
                .map(id -> new GroupRecord.OfWriter(id, table.writers().find(id)));
    }

    private static Stream<String> expiringGroups(GroupTable table) {
        return table.groupIds().stream()
                .filter(groupId ->
                        table.group(groupId)
                                .filter(CoordinatorDowntimeDecisions::canExpire)
                                .isPresent());
    }

    private static boolean canExpire(GroupEntry group) {
        return group.isSupported()
                && (group.idleSinceMs().isPresent() || !group.unreadSinceMs().isEmpty());
    }
}
