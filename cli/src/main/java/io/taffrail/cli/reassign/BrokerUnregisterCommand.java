// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail broker unregister}. */
@Command(
        name = "unregister",
        description = {
            "Remove a broker from the cluster permanently.",
            "Stop the broker first. It must not have any replicas: move them to other brokers with"
                    + " 'taffrail broker decommission'."
        })
public final class BrokerUnregisterCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "ID", converter = IdOption.class, description = "The broker's id.")
    private int brokerId;

    public BrokerUnregisterCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        try (TaffrailClient client = connection.open()) {
            // Before the change, because a failure after it would look as if nothing had changed.
            boolean controller = NodeRoles.isController(client.admin(), brokerId);
            TaffrailClient.await(client.admin().unregisterBroker(brokerId));
            if (output.json()) {
                JsonLines.print(
                        streams.out(),
                        json -> {
                            json.writeNumberField("brokerId", brokerId);
                            json.writeBooleanField("controller", controller);
                        });
            }
            streams.err().println("broker " + brokerId + " is unregistered");
            if (controller) {
                streams.err()
                        .println(
                                String.format(
                                        "node %1$d is still a controller: keep its data, or run 'taffrail"
                                                + " cluster remove-controller %1$d'",
                                        brokerId));
            }
        }
        return ExitCode.OK;
    }
}
