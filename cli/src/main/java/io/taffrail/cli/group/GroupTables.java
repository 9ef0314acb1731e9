// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.Plural;
import io.taffrail.cli.TextTable;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupKind;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Tables about consumer groups. */
final class GroupTables {
    static final String NO_ANSWER = "?";

    private GroupTables() {}

    private static String state(GroupSummary group) {
        return group.state().name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns a table with a row for each item. Its last column shows the holder of a lease, if any
     * of the groups is leased.
     */
    static <T> TextTable list(
            List<T> items,
            Function<T, GroupSummary> group,
            List<String> moreHeadings,
            Function<T, List<Object>> moreCells) {
        boolean anyLeased = items.stream().map(group).anyMatch(GroupTables::isLeased);
        List<String> headings = new ArrayList<>(List.of("GROUP", "STATE", "MEMBERS"));
        headings.addAll(moreHeadings);
        if (anyLeased) {
            headings.add("LEASED TO");
        }
        TextTable table = new TextTable(headings.toArray(String[]::new));
        for (T item : items) {
            GroupSummary summary = group.apply(item);
            List<Object> cells =
                    new ArrayList<>(
                            List.of(summary.groupId(), state(summary), summary.memberCount()));
            cells.addAll(moreCells.apply(item));
            if (anyLeased) {
                cells.add(summary.leaseHolder());
            }
            table.row(cells.toArray());
        }
        return table;
    }

    private static boolean isLeased(GroupSummary group) {
        return group.kind() == GroupKind.LEASED;
    }

    private static String lease(GroupSummary group) {
        String protocol =
                group.leaseProtocol().isEmpty() ? "" : " (protocol " + group.leaseProtocol() + ")";
        return isLeased(group)
                ? PlainText.line(", leased to " + group.leaseHolder() + protocol)
                : "";
    }

    static void write(GroupDescription described, OutputStream out) throws IOException {
        GroupSummary group = described.group();
        String first =
                "group %s: %s, %s%s%n%n"
                        .formatted(
                                PlainText.line(group.groupId()),
                                state(group),
                                Plural.of(group.memberCount(), "member"),
                                lease(group));
        out.write(first.getBytes(StandardCharsets.UTF_8));
        if (!described.missingTopics().isEmpty()) {
            String names = PlainText.line(String.join(", ", described.missingTopics()));
            out.write(
                    ("members wait for topics that do not exist: " + names + "\n\n")
                            .getBytes(StandardCharsets.UTF_8));
        }
        if (!described.members().isEmpty()) {
            TextTable members = new TextTable("MEMBER", "CLIENT", "ADDRESS", "CONNECTED");
            for (GroupMember member : described.members()) {
                members.row(
                        member.memberId(),
                        member.clientId(),
                        member.address(),
                        member.connected() ? "yes" : "no");
            }
            members.writeTo(out);
            out.write('\n');
        }
        TextTable partitions =
                new TextTable("TOPIC", "PARTITION", "OFFSET", "LAG", "LAG TIME", "OWNER");
        for (GroupProgress partition : described.partitions()) {
            partitions.row(
                    partition.partition().topic(),
                    partition.partition().partition(),
                    partition.hasOffset() ? partition.offset() : "",
                    records(partition.lagRecords()),
                    time(partition.lagTime()),
                    partition.memberId());
        }
        partitions.writeTo(out);
    }

    private static Object records(OptionalLong lag) {
        return lag.isPresent() ? lag.getAsLong() : NO_ANSWER;
    }

    private static String time(Optional<Duration> lag) {
        return lag.map(TextTable::time).orElse(NO_ANSWER);
    }
}
