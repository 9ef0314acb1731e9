// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail transaction} and its subcommands. */
@Command(name = "transaction", description = "Show and abort transactions.")
public final class TransactionCommand {
    private TransactionCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new TransactionCommand(),
                new TransactionListCommand(streams, connection),
                new TransactionDescribeCommand(streams, connection),
                new TransactionAbortCommand(streams, connection));
    }
}
