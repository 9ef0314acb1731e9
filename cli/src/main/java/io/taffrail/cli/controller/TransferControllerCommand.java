// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.ActiveController;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code taffrail cluster transfer-controller}. */
@Command(name = "transfer-controller", description = "Make another controller the active one.")
public final class TransferControllerCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            arity = "0..1",
            paramLabel = "NODE",
            converter = IdOption.class,
            description =
                    "Make this node the active controller. Default: the most up-to-date of the"
                            + " others.")
    private Integer nodeId;

    public TransferControllerCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        OptionalInt target = nodeId == null ? OptionalInt.empty() : OptionalInt.of(nodeId);
        AdminReply<ActiveController> reply =
                connection.ask(admin -> admin.controllers().transferLeadership(target));
        ActiveController active = reply.value();
        if (output.json()) {
            ProtoJson.print(streams.out(), reply);
        }
        streams.err()
                .println(
                        "node "
                                + active.nodeId()
                                + " is now the active controller, in term "
                                + active.term());
        return ExitCode.OK;
    }
}
