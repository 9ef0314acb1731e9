// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail backup} and its subcommands. */
@Command(
        name = "backup",
        description = {
            "List, take, check and delete the recovery points of a cluster.",
            "With backup.interval.ms, a cluster takes them by itself. 'cluster restore' restores one."
        })
public final class BackupCommand {
    private BackupCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new BackupCommand(),
                new BackupListCommand(streams, connection),
                new BackupNowCommand(streams, connection),
                new BackupVerifyCommand(streams),
                new BackupDeleteCommand(streams, connection));
    }
}
