// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail topic describe}. */
@Command(
        name = "describe",
        description = {
            "Show a topic's settings and partitions, and the progress of its replicas.",
            "ISR lists the brokers whose replicas are in sync. ELR lists other brokers that are"
                    + " known to have every committed record. LAG is the number of records that"
                    + " each replica lacks, in the order of REPLICAS, or ? if the leader does not"
                    + " report it.",
            "A tiered topic has a second table. Records below LOCAL START are read from the object store, and those"
                    + " from UPLOADED END on are not there yet. UPLOAD LAG is the time for which the oldest closed segment has waited."
        })
final class TopicDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            paramLabel = "NAME",
            arity = "1..*",
            converter = TopicName.class,
            description = "One or more topics.")
    private List<String> names;

    TopicDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        PerNameRunner.show(streams, output, names, this::describe);
        return ExitCode.OK;
    }

    private void describe(String name) throws IOException {
        AdminReply<TopicDescription> topic =
                connection.ask(admin -> admin.topics().describeTopic(name, true));
        if (output.json()) {
            ProtoJson.print(streams.out(), topic);
        } else {
            TopicTables.write(topic.value(), streams.out());
        }
    }
}
