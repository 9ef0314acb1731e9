// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import io.taffrail.cli.backup.RestoreCommand;
import io.taffrail.cli.controller.AddControllerCommand;
import io.taffrail.cli.controller.RemoveControllerCommand;
import io.taffrail.cli.controller.ReplaceDiskCommand;
import io.taffrail.cli.controller.TransferControllerCommand;
import io.taffrail.cli.reassign.AcceptLossCommand;
import io.taffrail.cli.reassign.ElectCommand;
import io.taffrail.cli.reassign.ReassignCommand;
import picocli.CommandLine.Command;

/** {@code taffrail cluster} and its subcommands. */
@Command(
        name = "cluster",
        description =
                "Show the cluster, move partitions, elect leaders, change the controllers, complete upgrades, and restore a backup.")
public final class ClusterCommand {
    private ClusterCommand() {}

    public static CommandGroup group(Streams streams, Connection connection) {
        return CommandGroup.of(
                new ClusterCommand(),
                new DescribeCommand(streams, connection),
                new HealthCommand(streams, connection),
                new CheckCommand(streams, connection),
                new QuorumCommand(streams, connection),
                new WatchCommand(streams, connection),
                new FinalizeCommand(streams, connection),
                new ReassignCommand(streams, connection),
                new ElectCommand(streams, connection),
                new RestoreCommand(streams, connection),
                new AcceptLossCommand(streams, connection),
                new ReplaceDiskCommand(streams, connection),
                new AddControllerCommand(streams, connection),
                new RemoveControllerCommand(streams, connection),
                new TransferControllerCommand(streams, connection));
    }
}
