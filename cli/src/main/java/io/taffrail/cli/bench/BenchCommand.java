// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail bench} and its subcommands. */
@Command(
        name = "bench",
        description = {
            "Measure the speed of the cluster through the Java client.",
            "1 MB is 10^6 bytes. Only the values of records are counted. The results depend on this"
                    + " machine, the topic and the options. Run each benchmark more than once."
        })
public final class BenchCommand {
    private BenchCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new BenchCommand(),
                new BenchProduceCommand(streams, connection),
                new BenchConsumeCommand(streams, connection),
                new BenchLatencyCommand(streams, connection));
    }
}
