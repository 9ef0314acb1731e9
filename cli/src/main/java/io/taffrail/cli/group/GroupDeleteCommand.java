// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.console.records.LossWarnings;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail group delete}. */
@Command(
        name = "delete",
        description =
                "Delete a consumer group with its positions, and close its writers. It must have no members. A group that is unused"
                        + " for 30 days is deleted by itself once retention has passed its positions. A topic's group.expiry.ms ends it sooner.")
final class GroupDeleteCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;

    @Parameters(
            paramLabel = "GROUP",
            arity = "1..*",
            converter = GroupName.class,
            description = "One or more groups.")
    private List<String> groupIds;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            converter = TopicName.class,
            description =
                    "Delete only the group's positions in this topic. Members that do not read it may run.")
    private String topic = "";

    GroupDeleteCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        consent.requireToDelete(
                streams,
                connection,
                groupIds,
                (admin, groupId) -> LossWarnings.ofGroup(admin, groupId, topic));
        PerNameRunner.run(streams, groupIds, this::delete);
        return ExitCode.OK;
    }

    private void delete(String groupId) throws IOException {
        connection.ask(admin ->
                topic.isEmpty()
                        ? admin.deleteGroup(groupId)
                        : admin.deleteGroupOffsets(groupId, topic));
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("groupId", groupId);
                        if (!topic.isEmpty()) {
                            json.writeStringField("topic", topic);
                        }
                    });
        }
        String part = topic.isEmpty() ? "" : "the positions in topic '" + topic + "' of ";
        streams.err().println("deleted " + part + "the group '" + groupId + "'");
    }
}
