// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail tier} and its subcommands. */
@Command(
        name = "tier",
        description = {
            "List, check and remove the tiered topics in an object store, without a cluster.",
            "'list' and 'verify' only read, and are safe while a cluster uses the store. The keys of a bucket come"
                    + " from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the other usual sources of AWS."
        })
public final class TierCommand {
    private TierCommand() {}

    public static CommandGroup group(Streams streams) {
        return CommandGroup.of(
                new TierCommand(),
                new TierListCommand(streams),
                new TierVerifyCommand(streams),
                new TierRemoveCommand(streams));
    }
}
