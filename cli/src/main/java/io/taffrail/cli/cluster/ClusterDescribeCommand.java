// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail cluster describe}. */
@Command(
        name = "describe",
        description = "Show the brokers, the controllers, and the number of topics and partitions.")
final class ClusterDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    ClusterDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        AdminReply<ClusterDescription> cluster =
                connection.ask(admin -> admin.cluster().describe());
        if (output.json()) {
            ProtoJson.print(streams.out(), cluster);
        } else {
            ClusterTables.write(cluster.value(), streams.out());
        }
        return ExitCode.OK;
    }
}
