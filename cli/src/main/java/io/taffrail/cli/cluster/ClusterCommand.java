// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import io.taffrail.cli.backup.ClusterRestoreCommand;
import io.taffrail.cli.controller.AddControllerCommand;
import io.taffrail.cli.controller.RemoveControllerCommand;
import io.taffrail.cli.controller.ReplaceDiskCommand;
import io.taffrail.cli.controller.TransferControllerCommand;
import io.taffrail.cli.reassign.AcceptLossCommand;
import io.taffrail.cli.reassign.ClusterElectCommand;
import io.taffrail.cli.reassign.ClusterReassignCommand;
import picocli.CommandLine.Command;

/** {@code taffrail cluster} and its subcommands. */
@Command(
        name = "cluster",
        description =
                "Show the cluster, move partitions, elect leaders, change the controllers, complete upgrades, and restore a backup.")
public final class ClusterCommand {
    private ClusterCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new ClusterCommand(),
                new ClusterDescribeCommand(streams, connection),
                new ClusterHealthCommand(streams, connection),
                new ClusterCheckCommand(streams, connection),
                new ClusterQuorumCommand(streams, connection),
                new ClusterWatchCommand(streams, connection),
                new ClusterFinalizeCommand(streams, connection),
                new ClusterReassignCommand(streams, connection),
                new ClusterElectCommand(streams, connection),
                new ClusterRestoreCommand(streams, connection),
                new AcceptLossCommand(streams, connection),
                new ReplaceDiskCommand(streams, connection),
                new AddControllerCommand(streams, connection),
                new RemoveControllerCommand(streams, connection),
                new TransferControllerCommand(streams, connection));
    }
}
