// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail log} and its subcommands. */
@Command(
        name = "log",
        description = {
            "Read, check and append to the log files of one partition, without a server.",
            "cat, dump and verify do not change the log. They are safe for damaged logs, for logs"
                    + " on a read-only disk, and while another process is writing. append changes"
                    + " the log: stop the server that uses it first."
        })
public final class LogCommand {
    private LogCommand() {}

    public static CommandGroup group(Streams streams) {
        return CommandGroup.of(
                new LogCommand(),
                new LogAppendCommand(streams),
                new LogCatCommand(streams),
                new LogDumpCommand(streams),
                new LogVerifyCommand(streams));
    }
}
