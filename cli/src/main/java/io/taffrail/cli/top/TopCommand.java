// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputFormat;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code taffrail top}. */
@Command(
        name = "top",
        description = {
            "Watch brokers, partitions, rates and replica lag.",
            "The view refreshes until you press q. Without a terminal, the command prints one view"
                    + " and ends. REPLICA LAG is the number of records that the slowest replica is"
                    + " behind its leader. LOG MB is the size of the leader's log."
        })
public final class TopCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Option(names = "--once", description = "Print one view as text and end.")
    private boolean once;

    @Option(
            names = "--interval",
            paramLabel = "SECONDS",
            converter = QuantityConverters.Seconds.class,
            defaultValue = "2",
            description =
                    "Time between two refreshes, which is also the time over which rates are"
                            + " measured. Longer if the cluster has thousands of topics. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int intervalSeconds;

    @Option(
            names = "--sort",
            paramLabel = "COLUMN",
            defaultValue = "problems",
            completionCandidates = TopViewOptions.Sort.Names.class,
            description =
                    "Order of the partitions: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private TopViewOptions.Sort sort;

    @Option(names = "--topics", description = "Show topics instead of partitions.")
    private boolean byTopic;

    @Option(
            names = "--filter",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Show only topics whose names contain TEXT.")
    private String filter;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            completionCandidates = OutputFormat.Names.class,
            description =
                    "Output format: ${COMPLETION-CANDIDATES}. json prints one view as one object,"
                            + " always with partitions. Default: ${DEFAULT-VALUE}.")
    private OutputFormat output;

    /** Creates the command. */
    public TopCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (intervalSeconds < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--interval is " + intervalSeconds + ", but must be at least 1");
        }
        Duration interval = Duration.ofSeconds(intervalSeconds);
        TopViewOptions choice =
                TopViewOptions.of(sort, byTopic && output != OutputFormat.JSON, filter);
        try (TopSampler sampler = new TopSampler(connection)) {
            Optional<Terminal> terminal =
                    once || output == OutputFormat.JSON ? Optional.empty() : Terminal.open(streams);
            if (terminal.isPresent()) {
                try (Terminal live = terminal.get()) {
                    new LiveView(live, sampler, interval, choice).run();
                }
            } else {
                TopSnapshot before = sampler.take().snapshot();
                Thread.sleep(interval.toMillis()); // a rate needs two snapshots
                print(before, sampler.take(), choice);
            }
        }
        return ExitCode.OK;
    }

    private void print(TopSnapshot before, TopSampler.Sample now, TopViewOptions choice)
            throws IOException {
        TopView view = TopView.of(Optional.of(before), now.snapshot());
        if (output == OutputFormat.JSON) {
            JsonLines.print(
                    streams.out(),
                    json -> TopJson.write(json, now, view, choice.rows(view.partitions())));
            return;
        }
        String text =
                TopScreenLayout.lines(view, choice, TerminalSize.UNLIMITED).stream()
                        .map(line -> line.text() + "\n")
                        .collect(Collectors.joining());
        streams.out().write(text.getBytes(UTF_8));
    }
}
