// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CtrlCSignal;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.DecommissionStatus;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail broker decommission}. */
@Command(
        name = "decommission",
        description = {
            "Move all replicas from a broker to other brokers, and assign no new ones to it.",
            "The command waits until the broker is empty. You can then stop and unregister it."
                    + " Ctrl-C ends only the waiting: run the same command again to see the"
                    + " progress. The command fails if the remaining replicas cannot be moved."
        })
public final class BrokerDecommissionCommand implements Callable<Integer> {
    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "ID", converter = IdOption.class, description = "The broker's id.")
    private int brokerId;

    @Mixin private ThrottleOption throttle;

    @Option(
            names = "--cancel",
            description =
                    "Cancel the decommissioning and its reassignments. The broker can get replicas"
                            + " again.")
    private boolean cancel;

    @Option(
            names = "--no-wait",
            description = "Start the decommissioning or show its progress, without waiting.")
    private boolean noWait;

    /** Latest answer of the cluster. */
    private AdminReply<DecommissionStatus> latest;

    public BrokerDecommissionCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (cancel && throttle.bytesPerSecond().isPresent()) {
            throw new ParameterException(
                    spec.commandLine(), "--cancel and --throttle cannot be used together");
        }
        try (TaffrailClient client = connection.open();
                CtrlCSignal interruption = CtrlCSignal.listen(() -> {})) {
            DecommissionProgress progress = new DecommissionProgress();
            if (cancel) {
                latest =
                        TaffrailClient.await(
                                RemoteAdmin.of(client.admin())
                                        .departures()
                                        .cancelDecommission(brokerId));
                show("broker " + brokerId + " is no longer being decommissioned");
                warnOfRemainingMoves(client.admin());
                return ExitCode.OK;
            }
            look(
                    RemoteAdmin.of(client.admin())
                            .departures()
                            .decommission(brokerId, throttle.bytesPerSecond()),
                    progress);
            if (!noWait) {
                await(client.admin(), progress, interruption);
            }
            show(progress.sentence(brokerId, isController(client.admin(), progress)));
            return progress.hasFailed() ? ExitCode.SOFTWARE : ExitCode.OK;
        }
    }

    /**
     * Returns whether the node of an empty broker is a controller, or empty if that is unknown. The
     * broker is empty then, too, so that the command has succeeded.
     */
    private Optional<Boolean> isController(Admin admin, DecommissionProgress progress) {
        try {
            return Optional.of(progress.isDone() && NodeRoles.isController(admin, brokerId));
        } catch (TaffrailException e) {
            return Optional.empty();
        }
    }

    private void warnOfRemainingMoves(Admin admin) {
        long moves = DecommissionQueries.movesOff(admin, brokerId);
        if (moves > 0) {
            streams.err()
                    .println(
                            "reassignments off this broker that continue: "
                                    + moves
                                    + ". 'taffrail cluster reassign' lists them");
        }
    }

    private void look(
            CompletableFuture<AdminReply<DecommissionStatus>> answer,
            DecommissionProgress progress) {
        latest = TaffrailClient.await(answer);
        progress.update(latest.value());
    }

    private void await(Admin admin, DecommissionProgress progress, CtrlCSignal interruption)
            throws InterruptedException {
        ProgressLine line = new ProgressLine(streams);
        try {
            while (!progress.isDone() && !progress.hasFailed() && !interruption.asked()) {
                line.show(nanos -> progress.text());
                Thread.sleep(LOOK_EVERY.toMillis());
                look(RemoteAdmin.of(admin).departures().decommissionProgress(brokerId), progress);
                progress.brokerStays(DecommissionQueries.stays(admin, brokerId));
            }
        } finally {
            line.end();
        }
    }

    private void show(String sentence) throws IOException {
        if (output.json()) {
            ProtoJson.print(streams.out(), latest);
        }
        streams.err().println(sentence);
    }
}
