// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.LostDisk;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code taffrail cluster replace-disk}. */
@Command(
        name = "replace-disk",
        description = {
            "Declare a node's disk lost, so that the node can continue with an empty one.",
            "The other brokers then copy its replicas to the new disk. If the node is a controller,"
                    + " the new disk also takes over its vote: start the node on the new disk"
                    + " before this command, or while the command waits. The command fails if the"
                    + " old disk is in use. If a disk is only not mounted, do not use this command:"
                    + " mount the disk and start the node again."
        })
public final class ReplaceDiskCommand implements Callable<Integer> {
    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NODE", converter = IdOption.class, description = "The node's id.")
    private int nodeId;

    @Option(
            names = "--wait",
            paramLabel = "SECONDS",
            converter = QuantityConverters.Seconds.class,
            defaultValue = "60",
            description =
                    "Wait up to SECONDS for a controller to start on its new disk. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int waitSeconds;

    public ReplaceDiskCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (TaffrailClient client = connection.open()) {
            Admin admin = client.admin();
            ControllerDiskReplacement vote = new ControllerDiskReplacement(admin, nodeId);
            Optional<BrokerSummary> broker = broker(admin);
            boolean fenced = broker.filter(ReplaceDiskCommand::isFenced).isPresent();
            check(vote, broker.isPresent(), fenced);
            if (fenced) {
                // First, because the node does not start on its new disk before this.
                replaceBroker(admin, vote);
            }
            if (vote.exists()) {
                moveVote(vote);
            } else {
                streams.err()
                        .println(
                                String.format(
                                        "start node %d on its new disk if it is not running. 'taffrail"
                                                + " cluster health' shows when all its replicas are in"
                                                + " sync",
                                        nodeId));
            }
        }
        return ExitCode.OK;
    }

    private Optional<BrokerSummary> broker(Admin admin) {
        return TaffrailClient.await(admin.describeCluster()).brokers().stream()
                .filter(broker -> broker.brokerId() == nodeId)
                .findFirst();
    }

    private static boolean isFenced(BrokerSummary broker) {
        return broker.state() == BrokerSummary.State.FENCED;
    }

    private void check(ControllerDiskReplacement vote, boolean brokerKnown, boolean fenced)
            throws CommandFailedException {
        if (!vote.exists() && !brokerKnown) {
            throw new CommandFailedException(
                    "node " + nodeId + " is not known: no broker or controller has this id");
        }
        if (vote.isActive() || (!fenced && !vote.isSilent())) {
            throw new CommandFailedException(
                    "node "
                            + nodeId
                            + " is running, or was running a few seconds ago: its disk is in use."
                            + " Stop the node first");
        }
    }

    private void moveVote(ControllerDiskReplacement vote)
            throws CommandFailedException, InterruptedException {
        Optional<String> obstacle = vote.move();
        if (obstacle.isPresent()) {
            streams.err()
                    .println(
                            String.format(
                                    "controller %d: waiting up to %d s for its new disk. Start the node now"
                                            + " if it is not running",
                                    nodeId, waitSeconds));
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
        while (obstacle.isPresent()) {
            if (System.nanoTime() > deadline) {
                throw new CommandFailedException(
                        "the new disk of controller %d has no vote yet: %s. Start the node on its new disk, then run this command again"
                                .formatted(nodeId, obstacle.get()));
            }
            Thread.sleep(LOOK_EVERY.toMillis());
            obstacle = vote.move();
        }
        streams.err().println("controller " + nodeId + ": its current disk has the vote");
    }

    private void replaceBroker(Admin admin, ControllerDiskReplacement vote) throws IOException {
        try {
            tell(TaffrailClient.await(RemoteAdmin.of(admin).departures().replaceDisk(nodeId)));
        } catch (TaffrailException e) {
            if (!e.is(LogError.BROKER_ALIVE) || !vote.isSilent()) {
                throw e;
            }
            streams.err().println(e.getMessage()); // the broker already runs on the new disk
        }
    }

    private void tell(AdminReply<LostDisk> reply) throws IOException {
        LostDisk lost = reply.value();
        if (output.json()) {
            ProtoJson.print(streams.out(), reply);
        }
        streams.err()
                .println(
                        String.format(
                                "broker %d: the old disk is declared lost; replicas to copy again: %d",
                                nodeId, lost.replicaCount()));
        if (!lost.leaderlessPartitions().isEmpty()) {
            streams.err()
                    .println(
                            String.format(
                                    "partitions that lost their last complete replica and have no leader:"
                                            + " %s. To accept the loss of records, run 'taffrail cluster"
                                            + " elect --unclean'",
                                    lost.leaderlessPartitions().stream()
                                            .map(PartitionRef::toString)
                                            .collect(Collectors.joining(", "))));
        }
    }
}
