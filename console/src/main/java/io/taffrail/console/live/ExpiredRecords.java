// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
import io.taffrail.model.PlainText;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Finds the partitions in which retention or a trim deleted records before a consumer group read
 * them, and writes a warning for each. The group's lag does not count such records.
 */
public final class ExpiredRecords {
    private static final long PATIENCE_SECONDS = 5;

    private ExpiredRecords() {}

    /** Completes with a line for each such partition, as far as leaders answer. Never fails. */
    public static CompletableFuture<List<String>> warnings(Admin admin, GroupDescription group) {
        List<GroupProgress> asked =
                group.partitions().stream()
                        .filter(each -> each.hasOffset() && each.lagRecords().isPresent())
                        .toList();
        if (asked.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        Map<PartitionRef, OffsetSpec> earliest =
                asked.stream()
                        .collect(
                                Collectors.toMap(
                                        GroupProgress::partition, each -> OffsetSpec.earliest()));
        return admin.listOffsets(earliest)
                .orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS)
                .thenApply(starts -> lines(group.group().groupId(), asked, starts))
                .exceptionally(unanswered -> List.of());
    }

    private static List<String> lines(
            String groupId, List<GroupProgress> asked, Map<PartitionRef, ListedOffset> starts) {
        return asked.stream()
                .filter(each -> start(each, starts) > each.offset())
                .map(each ->
                        "retention or a trim deleted offsets %d to %d of %s before group %s read them"
                                .formatted(
                                        each.offset(),
                                        start(each, starts) - 1,
                                        each.partition(),
                                        PlainText.line(groupId)))
                .toList();
    }

    private static long start(GroupProgress progress, Map<PartitionRef, ListedOffset> starts) {
        return starts.get(progress.partition()).offset().orElse(0);
    }
}
