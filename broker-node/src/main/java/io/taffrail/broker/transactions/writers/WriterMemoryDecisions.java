// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.writers;

import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TransactionLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a broker has memory for more transactional producers (writers), and which unused
 * ones to forget (T9, G18). A coordinator can forget only its own writers. So all coordinators
 * forget spare ones long before the broker is full, and the last quarter is kept for owners with
 * few writers. An owner is a principal or, without one, a group.
 */
public final class WriterMemoryDecisions {
    /** Time without a commit after which an open writer is spare. It exceeds every timeout. */
    static final long SPARE_AFTER_MS = Duration.ofHours(1).toMillis();

    /** Time in which a client usually asks for the outcome of a closed writer. */
    private static final long OUTCOME_MS = Duration.ofMinutes(1).toMillis();

    /**
     * An owner with this part of the share at each of the 32 coordinators takes half the reserve.
     */
    private static final int FEW_DIVISOR = 256;

    private static final Comparator<Map.Entry<Long, WriterEntry>> LEAST_NEEDED_FIRST =
            Map.Entry.comparingByValue(
                    Comparator.comparing((WriterEntry writer) -> !writer.terms().name().isEmpty())
                            .thenComparing(WriterEntry::isOpen)
                            .thenComparingLong(WriterEntry::usedTimeMs));

    private WriterMemoryDecisions() {}

    /**
     * Forgets writers in exchange for a new one, if that is needed. Returns why there is no room.
     */
    static Optional<LogFailure> make(CoordinatorResultBuilder draft, WriterEntry opened) {
        WriterTable writers = draft.table().writers();
        String groupId = opened.terms().groupId();
        long bytes = GroupHeapSizes.ofWriter(opened);
        boolean groupIsFull =
                writers.ofGroup(groupId).size() >= WriterLifecycleDecisions.MAX_IN_GROUP;
        Optional<LogFailure> refusal = refusal(draft, bytes, hasFew(draft, opened));
        if (groupIsFull
                && !exchange(
                        draft,
                        opened.terms(),
                        writers.ofGroup(groupId),
                        refusal.isPresent() ? bytes : 1)) {
            return Optional.of(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            "group %s has %d open writers: use each for many transactions, and close it"
                                    .formatted(groupId, WriterLifecycleDecisions.MAX_IN_GROUP)));
        }
        return groupIsFull
                        || refusal.isEmpty()
                        || exchange(draft, opened.terms(), writers.all().keySet(), bytes)
                ? Optional.empty()
                : refusal;
    }

    /**
     * Checks the shares of a commit. They leave with their markers, so a full broker refuses them
     * only while many others wait.
     */
    public static Optional<LogFailure> ofShares(CoordinatorResultBuilder draft, int count) {
        return count == 0
                        || draft.table().writers().unmarkedCount()
                                <= TransactionLimits.MAX_PARTITIONS
                ? Optional.empty()
                : refusal(draft, (long) count * GroupHeapSizes.SHARE, true);
    }

    /** Checks more partitions or groups in the transaction of a staged writer. */
    public static Optional<LogFailure> ofParticipants(CoordinatorResultBuilder draft, long bytes) {
        return bytes == 0 ? Optional.empty() : refusal(draft, bytes, true);
    }

    private static Optional<LogFailure> refusal(
            CoordinatorResultBuilder draft, long bytes, boolean usesReserve) {
        GroupLimits limits = draft.limits();
        long ofWriters =
                usesReserve
                        ? limits.writerBytes()
                        : GroupLimits.withoutReserve(limits.writerBytes());
        long ofAll =
                usesReserve
                        ? limits.storedBytes()
                        : GroupLimits.withoutReserve(limits.storedBytes());
        if (draft.writerBytesOfBroker() + bytes > ofWriters) {
            return Optional.of(
                    limits.exceeded(
                            "writers",
                            ofWriters,
                            "close the unused ones that 'taffrail transaction describe' shows"));
        }
        return draft.storedBytesOfBroker() + bytes > ofAll
                ? Optional.of(
                        limits.exceeded(
                                "consumer groups and writers", ofAll, "delete unused groups"))
                : Optional.empty();
    }

    private static boolean hasFew(CoordinatorResultBuilder draft, WriterEntry writer) {
        return (long) draft.table().writers().countOfOwner(writer) * GroupHeapSizes.WRITER
                < draft.limits().writerBytes() / FEW_DIVISOR;
    }

    /** Forgets some of the candidates, if they are enough to free {@code bytes}. */
    private static boolean exchange(
            CoordinatorResultBuilder draft,
            WriterOptions opened,
            Set<Long> candidates,
            long bytes) {
        WriterTable writers = draft.table().writers();
        List<Map.Entry<Long, WriterEntry>> spare = new ArrayList<>();
        for (long id : candidates) {
            WriterEntry writer = writers.find(id).orElseThrow();
            if (writer.isSettled()
                    && (isSpare(draft, writer) || replaces(opened, id, writer.terms()))) {
                spare.add(Map.entry(id, writer));
            }
        }
        if (spare.stream().mapToLong(each -> GroupHeapSizes.ofWriter(each.getValue())).sum()
                < bytes) {
            return false;
        }
        while (writers.bytes() - draft.table().writers().bytes() < bytes) {
            Map.Entry<Long, WriterEntry> next = Collections.min(spare, LEAST_NEEDED_FIRST);
            spare.remove(next);
            draft.forgetWriter(next.getKey());
        }
        return true;
    }

    private static boolean replaces(WriterOptions opened, long id, WriterOptions former) {
        return opened.groupId().equals(former.groupId())
                && (opened.replaces() == id
                        || (!opened.name().isEmpty() && opened.name().equals(former.name())));
    }

    /** Protects names longer, because a process whose name is forgotten is fenced (T2). */
    private static boolean isSpare(CoordinatorResultBuilder draft, WriterEntry writer) {
        long unusedMs = writer.unusedMs(draft.now());
        return (!writer.isOpen() || unusedMs > spareAfterMs(writer))
                && (writer.terms().name().isEmpty()
                        || unusedMs > WriterLifecycleDecisions.IDLE_AFTER_MS
                        || !hasFew(draft, writer));
    }

    /** Flink uses a name for one transaction, and leaves its writer open (K10). */
    private static long spareAfterMs(WriterEntry writer) {
        if (writer.stage().filter(KafkaTransaction::isOpen).isPresent()) {
            return Math.max(SPARE_AFTER_MS, writer.terms().timeoutMs());
        }
        return writer.stage().filter(stage -> stage.number() == 1).isPresent()
                ? OUTCOME_MS
                : SPARE_AFTER_MS;
    }

    /**
     * Forgets spare writers while the broker is more than half full. Returns how many were open.
     */
    static int drain(CoordinatorResultBuilder draft) {
        if (!writersCrowd(draft) && !groupsCrowd(draft)) {
            return 0;
        }
        int open = 0;
        for (var each :
                draft.table().writers().all().entrySet().stream()
                        .sorted(LEAST_NEEDED_FIRST)
                        .toList()) {
            WriterEntry writer = each.getValue();
            boolean roomIsNeeded = writersCrowd(draft) || (groupsCrowd(draft) && !writer.isOpen());
            if (roomIsNeeded
                    && writer.isSettled()
                    && writer.unusedMs(draft.now()) >= OUTCOME_MS
                    && isSpare(draft, writer)) {
                draft.forgetWriter(each.getKey());
                open += writer.isOpen() ? 1 : 0;
            }
        }
        return open;
    }

    private static boolean writersCrowd(CoordinatorResultBuilder draft) {
        return draft.writerBytesOfBroker() > draft.limits().writerBytes() / 2;
    }

    private static boolean groupsCrowd(CoordinatorResultBuilder draft) {
        return draft.storedBytesOfBroker() > draft.limits().storedBytes() / 2;
    }
}
