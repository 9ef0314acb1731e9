// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import picocli.CommandLine.Option;

/** Option {@code -o} of commands that show or change something. */
public final class OutputOption {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            completionCandidates = OutputFormat.Names.class,
            description =
                    "Output format: ${COMPLETION-CANDIDATES}. json prints one object per line. Default:"
                            + " ${DEFAULT-VALUE}.")
    private OutputFormat output;

    /** Returns whether the output is JSON. */
    public boolean json() {
        return output == OutputFormat.JSON;
    }
}
