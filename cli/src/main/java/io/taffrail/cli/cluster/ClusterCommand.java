// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import io.taffrail.cli.controller.AddControllerCommand;
import io.taffrail.cli.controller.RemoveControllerCommand;
import io.taffrail.cli.controller.ReplaceDiskCommand;
import io.taffrail.cli.controller.TransferControllerCommand;
import io.taffrail.cli.reassign.AcceptLossCommand;
import io.taffrail.cli.reassign.ElectCommand;
import io.taffrail.cli.reassign.ReassignCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code taffrail cluster} and its subcommands. */
@Command(
        name = "cluster",
        description =
                "Show the cluster, move partitions, elect leaders, change the controllers, and complete"
                        + " upgrades.")
public final class ClusterCommand {
    private ClusterCommand() {}

    public static CommandLine commandLine(Streams streams, Connection connection) {
        return new CommandLine(new ClusterCommand())
                .addSubcommand(new DescribeCommand(streams, connection))
                .addSubcommand(new HealthCommand(streams, connection))
                .addSubcommand(new CheckCommand(streams, connection))
                .addSubcommand(new QuorumCommand(streams, connection))
                .addSubcommand(new WatchCommand(streams, connection))
                .addSubcommand(new FinalizeCommand(streams, connection))
                .addSubcommand(new ReassignCommand(streams, connection))
                .addSubcommand(new ElectCommand(streams, connection))
                .addSubcommand(new AcceptLossCommand(streams, connection))
                .addSubcommand(new ReplaceDiskCommand(streams, connection))
                .addSubcommand(new AddControllerCommand(streams, connection))
                .addSubcommand(new RemoveControllerCommand(streams, connection))
                .addSubcommand(new TransferControllerCommand(streams, connection));
    }
}
