// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupKind;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Computes what the web console's page of a consumer group shows beside its description: the total
 * lag, the topics, and each member's partitions.
 */
public record GroupPageSummary(GroupDescription described) {
    private static final int PARTITIONS_NAMED = 32;

    public String lagRecords() {
        return atLeast(
                ConsoleFormat.count(
                        described.partitions().stream()
                                .mapToLong(each -> each.lagRecords().orElse(0))
                                .sum()));
    }

    public String lagTime() {
        return atLeast(
                ConsoleFormat.duration(
                        described.partitions().stream()
                                .flatMap(each -> each.lagTime().stream())
                                .max(Comparator.naturalOrder())
                                .orElse(Duration.ZERO)));
    }

    /** A group without partitions may have some in topics that the visitor does not see. */
    private String atLeast(String figure) {
        if (described.partitions().isEmpty()) {
            return ConsoleFormat.UNKNOWN;
        }
        return described.partitions().stream().allMatch(each -> each.lagRecords().isPresent())
                ? figure
                : "≥ " + figure;
    }

    public boolean isLeased() {
        return described.group().kind() == GroupKind.LEASED;
    }

    public List<String> topics() {
        return described.partitions().stream()
                .map(each -> each.partition().topic())
                .distinct()
                .toList();
    }

    /** Returns the partitions of a member, such as "orders 0, 1 · clicks 2". */
    public String partitionsOf(GroupMember member) {
        List<PartitionRef> owned =
                described.partitions().stream()
                        .filter(each -> each.memberId().equals(member.memberId()))
                        .map(GroupProgress::partition)
                        .toList();
        Map<String, StringJoiner> byTopic = new TreeMap<>();
        owned.stream()
                .limit(PARTITIONS_NAMED)
                .forEach(each ->
                        byTopic.computeIfAbsent(
                                        each.topic(),
                                        topic -> new StringJoiner(", ", topic + " ", ""))
                                .add(Integer.toString(each.partition())));
        String named =
                byTopic.values().stream()
                        .map(StringJoiner::toString)
                        .collect(Collectors.joining(" · "));
        return owned.isEmpty()
                ? "none"
                : owned.size() > PARTITIONS_NAMED
                        ? named + " and " + (owned.size() - PARTITIONS_NAMED) + " more"
                        : named;
    }
}
