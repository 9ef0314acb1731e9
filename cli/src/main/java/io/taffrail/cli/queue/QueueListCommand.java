// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail queue list}. */
@Command(
        name = "list",
        description = {
            "List the work queues with their figures, sorted by name.",
            "'taffrail queue describe --help' explains the figures."
        })
final class QueueListCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    QueueListCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        List<AdminReply<QueueDescription>> queues = connection.ask(admin -> admin.queues().list());
        if (output.json()) {
            ProtoJson.print(streams.out(), queues);
        } else {
            QueueTables.list(AdminReply.values(queues)).writeTo(streams.out());
        }
        return ExitCode.OK;
    }
}
