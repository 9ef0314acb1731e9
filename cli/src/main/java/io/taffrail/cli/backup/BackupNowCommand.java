// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.RecoveryPoint;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail backup now}. */
@Command(
        name = "now",
        description = {
            "Take a recovery point, and wait until it is in the store.",
            "It has all records that were committed before this command."
        })
final class BackupNowCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Option(
            names = "--full",
            description =
                    "Copy all records that are not tiered again, for example after 'backup verify' has found damage.")
    private boolean full;

    @Option(
            names = "--new-store",
            description =
                    "Give up all earlier points if tier.store no longer is the store that has them.")
    private boolean newStore;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = QuantityConverters.Timeout.class,
            defaultValue = "1h",
            description =
                    "Wait at most this long. The first point copies all records that are not tiered. Default: ${DEFAULT-VALUE}.")
    private int timeoutSeconds;

    BackupNowCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        var _ =
                connection.ask(
                        admin -> admin.cluster().describe()); // fails soon if there is no cluster
        try (TaffrailClient client = connection.open(Duration.ofSeconds(timeoutSeconds))) {
            RecoveryPoint point =
                    TaffrailClient.await(
                            RemoteAdmin.of(client.admin()).backups().create(full, newStore));
            if (output.json()) {
                JsonLines.print(streams.out(), json -> RecoveryPointOptions.write(json, point));
            }
            streams.err().println("stored the recovery point of " + point.time());
        }
        return ExitCode.OK;
    }
}
