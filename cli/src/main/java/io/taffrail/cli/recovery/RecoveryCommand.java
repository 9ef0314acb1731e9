// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail recovery} and its subcommands. */
@Command(
        name = "recovery",
        description = {
            "Recover a cluster from the data directories of its stopped nodes.",
            "Use it if a majority of the controllers is lost for good, or after restoring a backup. Stop all nodes, inspect each one that is left,"
                    + " plan once, and apply the plan on each of them. docs/operate/disasters.md has all steps."
        })
public final class RecoveryCommand {
    private RecoveryCommand() {}

    public static CommandGroup group(Streams streams) {
        return CommandGroup.of(
                new RecoveryCommand(),
                new RecoveryInspectCommand(streams),
                new RecoveryPlanCommand(streams),
                new RecoveryApplyCommand(streams));
    }
}
