// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.Connection;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.control.Reply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** {@code taffrail queue list}. */
@Command(
        name = "list",
        description = {
            "List the work queues with their figures, sorted by name.",
            "'taffrail queue describe --help' explains the figures."
        })
final class ListCommand implements Callable<Integer> {
    private final Streams streams;
    private final Connection connection;

    @Mixin private OutputOption output;

    ListCommand(Streams streams, Connection connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        List<Reply<QueueDescription>> queues = connection.ask(admin -> admin.queues().list());
        if (output.json()) {
            ProtoJson.print(streams.out(), queues);
        } else {
            QueueTables.list(Reply.values(queues)).writeTo(streams.out());
        }
        return ExitCode.OK;
    }
}
