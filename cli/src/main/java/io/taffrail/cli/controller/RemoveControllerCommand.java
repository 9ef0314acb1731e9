// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code taffrail cluster remove-controller}. */
@Command(
        name = "remove-controller",
        description = {
            "Remove a node from the controllers.",
            "The node may be down. If it is also a broker, the broker is not affected. The last"
                    + " controller cannot be removed."
        })
public final class RemoveControllerCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NODE", converter = IdOption.class, description = "The node's id.")
    private int nodeId;

    @Option(
            names = "--directory",
            paramLabel = "UUID",
            converter = DirectoryOption.class,
            description =
                    "The id of the data directory to remove, if the node has several in the group.")
    private String directoryId;

    @Spec private CommandSpec spec;

    public RemoveControllerCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if ("".equals(directoryId)) {
            throw new ParameterException(spec.commandLine(), "--directory must not be empty");
        }
        return QuorumMembers.change(connection, streams, output, this::remove);
    }

    private List<AdminReply<QuorumPeer>> remove(RemoteAdmin admin) throws CommandFailedException {
        return TaffrailClient.await(
                admin.controllers().remove(QuorumMembers.find(admin, nodeId, directoryId)));
    }
}
