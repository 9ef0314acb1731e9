// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import io.taffrail.broker.node.NodeRecovery;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Streams;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Parameters;

/**
 * Holds the arguments of {@code recovery plan} and {@code recovery apply}: this node's data
 * directory, and the report files of all surviving nodes. It reads these files into a {@code
 * RecoveryRequest}.
 */
final class RecoveryArguments {
    @Parameters(index = "0", paramLabel = "DIR", description = "The node's data.dir.")
    private Path directory;

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "REPORT",
            description = "Files from 'recovery inspect -o json', one for each node that is left.")
    private List<Path> reports;

    NodeRecovery open(Streams streams) throws IOException {
        return NodeRecovery.open(directory, streams.err()::println);
    }

    RecoveryRequest request() throws IOException {
        List<SurvivingNodeReport> all = new ArrayList<>();
        for (Path report : reports) {
            all.add(ReportFile.read(report));
        }
        try {
            return new RecoveryRequest(all);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(e.getMessage(), e);
        }
    }
}
