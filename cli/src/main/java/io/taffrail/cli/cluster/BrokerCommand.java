// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import io.taffrail.cli.reassign.BrokerDecommissionCommand;
import io.taffrail.cli.reassign.BrokerUnregisterCommand;
import picocli.CommandLine.Command;

/** {@code taffrail broker} and its subcommands. */
@Command(name = "broker", description = "Show, decommission and unregister brokers.")
public final class BrokerCommand {
    private BrokerCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new BrokerCommand(),
                new BrokerDescribeCommand(streams, connection),
                new BrokerDecommissionCommand(streams, connection),
                new BrokerUnregisterCommand(streams, connection));
    }
}
