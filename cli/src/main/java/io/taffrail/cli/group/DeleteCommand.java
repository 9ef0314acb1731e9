// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** {@code taffrail group delete}. */
@Command(
        name = "delete",
        description =
                "Delete a consumer group with its positions. It must have no members. Groups without"
                        + " members are deleted by themselves after 30 days.")
final class DeleteCommand implements Callable<Integer> {
    private final Streams streams;
    private final Connection connection;

    @Parameters(paramLabel = "GROUP", converter = GroupName.class, description = "The group.")
    private String groupId;

    DeleteCommand(Streams streams, Connection connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() {
        try (TaffrailClient client = connection.open()) {
            TaffrailClient.await(client.admin().deleteGroup(groupId));
            streams.err().println("deleted the group '" + groupId + "'");
        }
        return ExitCode.OK;
    }
}
