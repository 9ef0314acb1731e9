// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.Connection;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.model.TopicId;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code taffrail topic delete}. */
@Command(
        name = "delete",
        description = "Delete a topic and all its records, without asking for confirmation.")
final class DeleteCommand implements Callable<Integer> {
    private final Streams streams;
    private final Connection connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NAME", converter = TopicName.class, description = "The topic.")
    private String name;

    DeleteCommand(Streams streams, Connection connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        QueueLosses losses = new QueueLosses(connection, streams, name);
        losses.prepare();
        TopicId deleted = connection.ask(admin -> admin.deleteTopic(name));
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("topic", name);
                        json.writeStringField("topicId", deleted.toString());
                    });
        }
        streams.err().println("deleted the topic '" + name + "', id " + deleted);
        losses.warnOfDeletion();
        return ExitCode.OK;
    }
}
