// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import io.taffrail.broker.node.NodeRecovery;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail recovery inspect}. */
@Command(
        name = "inspect",
        description = {
            "Show what the data directory of a stopped node holds.",
            "TERM and INDEX are the end of its copy of the controllers' log. With -o json, the command prints the report that plan and apply read. It changes no data."
        })
final class RecoveryInspectCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "DIR", description = "The node's data.dir.")
    private Path directory;

    RecoveryInspectCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        SurvivingNodeReport report;
        try (NodeRecovery node = NodeRecovery.open(directory, streams.err()::println)) {
            report = node.inspect();
        }
        for (SurvivingNodeReport.Log log : report.logs()) {
            if (log.damaged()) {
                streams.err()
                        .println(
                                log.partition().directoryName()
                                        + " may lack acknowledged records. 'taffrail log verify' shows why");
            }
        }
        if (output.json()) {
            try (JsonLines lines = new JsonLines(streams.out())) {
                lines.line(json -> ReportFile.write(json, report));
            }
        } else {
            PlanText.nodes(List.of(report)).writeTo(streams.out());
        }
        return ExitCode.OK;
    }
}
