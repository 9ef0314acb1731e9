// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.quickstart;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.console.ConsoleCommand;
import io.taffrail.cli.node.DevClusterSupervisor;
import io.taffrail.cli.node.LocalCluster;
import io.taffrail.cli.records.InputFile;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailException;
import io.taffrail.console.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code taffrail quickstart}: its options and how it ends. {@link QuickstartTour} does the work.
 */
@Command(
        name = "quickstart",
        description = {
            "Try Taffrail with a temporary cluster on this machine.",
            "The command starts three nodes, writes the lines of a file to a topic, reads them back"
                    + " and compares them. Then it kills a leader while records are being written,"
                    + " and shows that none is lost. The nodes run on free ports, with their data"
                    + " in a temporary directory, until Ctrl-C stops them and removes their data."
                    + " They are tuned to start quickly, so use dev-cluster to measure speed."
        })
public final class QuickstartCommand implements Callable<Integer> {
    /** Exit code of a process that was ended by Ctrl-C. */
    private static final int INTERRUPTED = 130;

    private static final int NODES = 3;

    private final Streams streams;
    private final String mainClass;

    @Spec private CommandSpec spec;

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE",
            description = "Write the lines of this file. Default: README.md of this source tree.")
    private Path file;

    @Option(
            names = "--no-wait",
            description = "Stop the nodes after the last step, without waiting for Ctrl-C.")
    private boolean noWait;

    /**
     * Creates the command.
     *
     * @param mainClass program with the command {@code server}, for the child processes
     */
    public QuickstartCommand(Streams streams, String mainClass) {
        this.streams = streams;
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path chosen = chosenFile();
        requireReadable(chosen);
        try (TemporaryCluster cluster = TemporaryCluster.create(mainClass, NODES)) {
            try {
                QuickstartTour tour =
                        new QuickstartTour(new QuickstartPrinter(streams), cluster, chosen);
                LocalCluster nodes = tour.run();
                if (noWait) {
                    tour.sayHowToStay();
                } else {
                    try (Console console =
                            ConsoleCommand.startBeside(nodes.bootstrap(), Credentials.NONE, 0)) {
                        tour.sayWhatNext(console.url());
                        new DevClusterSupervisor(nodes, streams.err()).run();
                    }
                }
                return ExitCode.OK;
            } catch (IOException | TaffrailException e) {
                if (cluster.isStopping()) {
                    return INTERRUPTED; // Ctrl-C stops the nodes, which makes the other steps fail
                }
                cluster.keepLogs();
                throw CommandFailedException.withNote(
                        e, "The logs of the nodes are in " + cluster.directory());
            }
        }
    }

    private Path chosenFile() {
        if (file != null) {
            return file;
        }
        return Optional.ofNullable(System.getProperty("taffrail.home"))
                .map(home -> Path.of(home, "README.md"))
                .filter(Files::isReadable)
                .orElseThrow(() ->
                        new ParameterException(
                                spec.commandLine(),
                                "README.md of the source tree cannot be read: name a" + " FILE"));
    }

    /** Checks the file before any node is started. */
    private static void requireReadable(Path file) throws IOException {
        try (InputStream in = InputFile.open(Optional.of(file), null)) {
            if (in == null) {
                throw new CommandFailedException(
                        "stdin cannot be used, because the quickstart reads its input twice: name a"
                                + " FILE");
            }
        }
    }
}
