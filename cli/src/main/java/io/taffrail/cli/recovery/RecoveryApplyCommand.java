// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import io.taffrail.broker.node.NodeRecovery;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.model.recovery.RecoveryRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail recovery apply}. */
@Command(
        name = "apply",
        description = {
            "Make a stopped node a part of the recovered cluster. THIS CANNOT BE UNDONE.",
            "Run it on each node that has a report, with the same reports. The newest controller becomes the only one. Nodes without a report can join only"
                    + " with an empty data.dir. The command changes no partition's log. If it is interrupted, run it again."
        })
final class RecoveryApplyCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private OutputOption output;
    @Mixin private RecoveryArguments arguments;

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER_ID",
            required = true,
            description = "Confirm the plan with the new cluster id that 'recovery plan' showed.")
    private String confirmed;

    RecoveryApplyCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        RecoveryRequest request = arguments.request();
        if (!request.newClusterId().toString().equals(confirmed)) {
            throw new CommandFailedException(
                    "these reports do not lead to the cluster "
                            + confirmed
                            + ". Use the same reports and options as for 'taffrail recovery plan', and the id that it showed. Nothing was changed");
        }
        boolean first;
        try (NodeRecovery node = arguments.open(streams)) {
            node.apply(request);
            first = node.isFirstController(request);
        }
        if (output.json()) {
            try (JsonLines lines = new JsonLines(streams.out())) {
                lines.line(json -> {
                    json.writeStringField("clusterId", confirmed);
                    json.writeNumberField("controllerId", request.newestController().nodeId());
                });
            }
        }
        streams.err()
                .println(
                        "this node now belongs to cluster "
                                + confirmed
                                + (first
                                        ? " and is its only controller. Start it"
                                        : ". Start it. If it is a controller, then run 'taffrail cluster add-controller' for it"));
        return ExitCode.OK;
    }
}
