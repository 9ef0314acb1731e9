// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.Table;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** Tables about consumer groups. */
final class GroupTables {
    private static final String NO_ANSWER = "?";

    private GroupTables() {}

    static String state(GroupSummary group) {
        return group.state().name().toLowerCase(Locale.ROOT);
    }

    static void write(GroupDescription described, OutputStream out) throws IOException {
        GroupSummary group = described.group();
        String first =
                "group %s: %s, %d members%n%n"
                        .formatted(
                                PlainText.line(group.groupId()), state(group), group.memberCount());
        out.write(first.getBytes(StandardCharsets.UTF_8));
        if (!described.missingTopics().isEmpty()) {
            String names = PlainText.line(String.join(", ", described.missingTopics()));
            out.write(
                    ("members wait for topics that do not exist: " + names + "\n\n")
                            .getBytes(StandardCharsets.UTF_8));
        }
        if (!described.members().isEmpty()) {
            Table members = new Table("MEMBER", "CLIENT", "ADDRESS", "CONNECTED");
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
        Table partitions = new Table("TOPIC", "PARTITION", "OFFSET", "LAG", "LAG TIME", "OWNER");
        for (GroupProgress partition : described.partitions()) {
            partitions.row(
                    partition.partition().topic(),
                    partition.partition().partition(),
                    partition.offset(),
                    records(partition.lagRecords()),
                    time(partition.lagTime()),
                    partition.memberId());
        }
        partitions.writeTo(out);
    }

    private static Object records(OptionalLong lag) {
        return lag.isPresent() ? lag.getAsLong() : NO_ANSWER;
    }

    static String time(Optional<Duration> lag) {
        return lag.map(Table::time).orElse(NO_ANSWER);
    }
}
