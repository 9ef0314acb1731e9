// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.cli.OutputOption;
import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.cli.Streams;
import io.taffrail.logstore.inspect.Finding;
import io.taffrail.logstore.inspect.SegmentReport;
import io.taffrail.logstore.inspect.VerifyReport;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail log verify}. */
@Command(
        name = "verify",
        description = {
            "Check the log in DIR. The exit code is 0 if it is sound, and 1 if it is not.",
            "The command reads the whole log. It checks all checksums, the order of offsets and"
                    + " epochs, and that no segment is missing. It also checks that indexes, leader"
                    + " epochs, producer snapshots and the checkpoint agree with the batches. It"
                    + " does not change the log. An append that was interrupted because its process"
                    + " ended is reported as a note, not as damage. So are open and aborted transactions."
        })
final class LogVerifyCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private LogDirectory directory;

    @Mixin private OutputOption output;

    LogVerifyCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        return ListedSegments.around(directory.path(), this::verify);
    }

    private int verify(ListedSegments listed) throws IOException {
        VerifyReport report = directory.existing().verify();
        if (!report.isSound()) {
            listed.requireUnchanged();
        }
        try {
            print(report);
        } catch (ReaderGoneException e) {
            // The exit code still reports the result.
        }
        return report.isSound() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private void print(VerifyReport report) throws IOException {
        try (LogPrinter printer =
                output.json()
                        ? new LogJsonPrinter(streams.out(), false)
                        : new LogTablePrinter(streams.out(), false)) {
            for (SegmentReport segment : report.segments()) {
                printer.segment(segment);
            }
            for (Finding finding : report.findings()) {
                printer.finding(finding);
            }
            printer.verdict(report);
        }
    }
}
