// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.console.live.ExpiredRecords;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail group describe}. */
@Command(
        name = "describe",
        description = {
            "Show the members of a consumer group and its progress in each partition.",
            "OFFSET is the next record that the group will process. LAG is the number of records"
                    + " from there to the end, without those that retention or trimming deleted,"
                    + " which a warning names."
                    + " LAG TIME is the age of the first of them. Both"
                    + " are ? if the partition's leader does not answer."
                    + " Where the group has no position yet, OFFSET is - and all records count."
                    + " LAG counts offsets, so it can include compacted and aborted records, and the markers of transactions."
        })
final class GroupDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            paramLabel = "GROUP",
            arity = "1..*",
            converter = GroupName.class,
            description = "One or more groups.")
    private List<String> groupIds;

    GroupDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        PerNameRunner.show(streams, output, groupIds, this::describe);
        return ExitCode.OK;
    }

    private void describe(String groupId) throws IOException {
        try (TaffrailClient client = connection.open()) {
            RemoteAdmin admin = RemoteAdmin.of(client.admin());
            AdminReply<GroupDescription> group =
                    TaffrailClient.await(admin.groups().describe(groupId));
            if (output.json()) {
                ProtoJson.print(streams.out(), group);
            } else {
                GroupTables.write(group.value(), streams.out());
            }
            streams.out().flush();
            ExpiredRecords.warnings(admin, group.value()).join().forEach(streams.err()::warn);
        }
    }
}
