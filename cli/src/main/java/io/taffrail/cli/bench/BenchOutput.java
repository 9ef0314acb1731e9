// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.cli.OutputFormat;
import java.io.IOException;
import java.io.OutputStream;
import picocli.CommandLine.Option;

/** Option {@code -o} of benchmarks. */
final class BenchOutput {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            completionCandidates = OutputFormat.Names.class,
            description =
                    "Output format: ${COMPLETION-CANDIDATES}. json prints one object. Default:"
                            + " ${DEFAULT-VALUE}.")
    private OutputFormat output;

    void show(BenchResult figures, OutputStream out) throws IOException {
        if (output == OutputFormat.JSON) {
            BenchResultPrinter.writeJson(figures, out);
        } else {
            BenchResultPrinter.writeTable(figures, out);
        }
    }
}
