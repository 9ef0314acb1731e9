// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** {@code taffrail version}. */
@Command(name = "version", description = "Print the version.")
final class VersionCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private OutputOption output;

    VersionCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        if (output.json()) {
            String number = CliVersionProvider.number();
            JsonLines.print(streams.out(), json -> json.writeStringField("version", number));
        } else {
            streams.out().write((new CliVersionProvider().getVersion()[0] + "\n").getBytes(UTF_8));
        }
        return ExitCode.OK;
    }
}
