// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail group list}. */
@Command(
        name = "list",
        description = {
            "List the consumer groups, sorted by name.",
            "LAG counts offsets, so it can include compacted and aborted records, and the markers of transactions."
        })
final class GroupListCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "List only groups whose names begin with TEXT.")
    private String prefix;

    @Option(names = "--lag", description = "Show the lag of each group too.")
    private boolean lag;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            converter = TopicName.class,
            description = "List only groups that read TOPIC, with their lag in it.")
    private String topic = "";

    GroupListCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (lag || !topic.isEmpty()) {
            showLags(connection.ask(admin -> admin.groups().listLags(prefix, topic)));
            return ExitCode.OK;
        }
        List<AdminReply<GroupSummary>> groups =
                connection.ask(admin -> admin.groups().list(prefix));
        if (output.json()) {
            ProtoJson.print(streams.out(), groups);
            return ExitCode.OK;
        }
        GroupTables.list(AdminReply.values(groups), group -> group, List.of(), group -> List.of())
                .writeTo(streams.out());
        return ExitCode.OK;
    }

    private void showLags(List<AdminReply<GroupLag>> groups) throws IOException {
        if (output.json()) {
            ProtoJson.print(streams.out(), groups);
            return;
        }
        GroupTables.list(
                        AdminReply.values(groups),
                        GroupLag::group,
                        List.of("PARTITIONS", "UNKNOWN", "LAG", "LAG TIME"),
                        GroupListCommand::cells)
                .writeTo(streams.out());
    }

    static List<Object> cells(GroupLag lag) {
        return List.of(
                lag.partitionCount(),
                lag.unknownPartitionCount(),
                figure(lag, lag.lagRecords()),
                figure(lag, TextTable.time(lag.lagTime())));
    }

    /** Marks a figure that lacks partitions, because it would look like a group that keeps up. */
    private static Object figure(GroupLag lag, Object known) {
        if (lag.unknownPartitionCount() == 0) {
            return known;
        }
        return lag.unknownPartitionCount() < lag.partitionCount()
                ? ">=" + known
                : GroupTables.NO_ANSWER;
    }
}
