// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code taffrail transaction} and its subcommands. */
@Command(name = "transaction", description = "Show and abort transactions.")
public final class TransactionCommand {
    private TransactionCommand() {}

    public static CommandLine commandLine(Streams streams, Connection connection) {
        return new CommandLine(new TransactionCommand())
                .addSubcommand(new ListCommand(streams, connection))
                .addSubcommand(new DescribeCommand(streams, connection))
                .addSubcommand(new AbortCommand(streams, connection));
    }
}
