// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.group.GroupName;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail queue alter}. */
@Command(
        name = "alter",
        description = {
            "Change the named settings of a work queue, also while its workers run.",
            "Its two topics and its order cannot change. A dead topic that was deleted is created again."
        })
final class QueueAlterCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "QUEUE", converter = GroupName.class, description = "The queue.")
    private String queue;

    @Mixin private QueueSettingOptions settings;

    @Option(names = "--dry-run", description = "Check and show the change, but do not make it.")
    private boolean dryRun;

    QueueAlterCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        QueueTables.write(
                connection.ask(admin ->
                        admin.describeQueue(queue)
                                .thenCompose(present ->
                                        admin.queues()
                                                .alter(
                                                        queue,
                                                        settings.applyTo(present.settings()),
                                                        dryRun))),
                output,
                streams);
        if (dryRun) {
            streams.err().println("dry run: nothing was changed");
        }
        return ExitCode.OK;
    }
}
