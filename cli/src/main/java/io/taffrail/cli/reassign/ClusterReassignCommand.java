// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.records.InputFile;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentPlan;
import io.taffrail.client.admin.ReassignmentStatus;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Holds the options of {@code taffrail cluster reassign}, for which {@link ReassignmentRunner}
 * sends the requests and shows the results.
 */
@Command(
        name = "reassign",
        description = {
            "Move partitions to other brokers, or list reassignments in progress.",
            "A reassignment copies the partition to its new brokers, then removes it from the old"
                    + " ones. Clients can write and read meanwhile. Without an action, the command"
                    + " lists reassignments in progress. COPIED and TO GO are bytes, or - if the"
                    + " leader does not report them."
        })
public final class ClusterReassignCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;
    @Mixin private PartitionOptions partitions;

    @Option(
            names = "--to",
            paramLabel = "ID",
            converter = IdOption.class,
            split = ",",
            description =
                    "Move the given partitions to these brokers, separated by commas. The first one"
                            + " becomes the preferred leader.")
    private List<Integer> brokerIds = List.of();

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description =
                    "Start the reassignments in this JSON file. --balance --dry-run -o json writes"
                            + " such a file. - is stdin.")
    private Path file;

    @Option(
            names = "--balance",
            description =
                    "Distribute the replicas, bytes and leaders of each topic evenly over brokers"
                            + " and racks. With --dry-run, show each broker's bytes before and after.")
    private boolean balance;

    @Option(
            names = "--with-bytes",
            description =
                    "Add each broker's bytes and the warnings to the JSON of --balance --dry-run.")
    private boolean withBytes;

    @Option(
            names = "--cancel",
            description =
                    "Cancel reassignments in progress for the given topic or partitions. Default:"
                            + " all of them.")
    private boolean cancel;

    @Mixin private ThrottleOption throttle;

    @Option(names = "--dry-run", description = "Check and show the changes without making them.")
    private boolean dryRun;

    @Option(
            names = "--watch",
            description = "Wait until no reassignment is in progress, and show the progress.")
    private boolean watch;

    public ClusterReassignCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireSense();
        try (TaffrailClient client = connection.open()) {
            ReassignmentRunner moves =
                    new ReassignmentRunner(client.admin(), streams, output.json());
            boolean allBegun = true;
            if (changesSomething()) {
                allBegun = change(client.admin(), moves);
            } else if (!watch) {
                moves.list(underWay(client.admin()));
            }
            if (watch && !dryRun) {
                new ReassignmentWait(client.admin(), streams)
                        .run(partitions.topic().orElse(""), partitions.filter());
            }
            return allBegun ? ExitCode.OK : ExitCode.SOFTWARE;
        }
    }

    private void requireSense() {
        partitions.fault().ifPresent(this::refuse);
        long actions =
                Stream.of(!brokerIds.isEmpty(), file != null, balance, cancel)
                        .filter(given -> given)
                        .count();
        if (actions > 1) {
            refuse("--to, --file, --balance and --cancel cannot be used together");
        }
        if (!brokerIds.isEmpty() && partitions.named().isEmpty()) {
            refuse("--to needs --topic and --partition");
        }
        if (file != null && partitions.topic().isPresent()) {
            refuse("--file and --topic cannot be used together");
        }
        if (balance && !partitions.named().isEmpty()) {
            refuse("--balance works on whole topics: omit --partition");
        }
        if (withBytes && !(balance && dryRun && output.json())) {
            refuse("--with-bytes needs --balance --dry-run -o json");
        }
        if (dryRun && !changesSomething()) {
            refuse("--dry-run needs --to, --file, --balance, --cancel or --throttle");
        }
    }

    private void refuse(String message) {
        throw new ParameterException(spec.commandLine(), message);
    }

    private boolean changesSomething() {
        return !brokerIds.isEmpty()
                || file != null
                || balance
                || cancel
                || throttle.bytesPerSecond().isPresent();
    }

    private boolean change(Admin admin, ReassignmentRunner moves) throws IOException {
        if (!balance) {
            return begin(admin, moves, wanted(admin));
        }
        Set<String> topics = partitions.topic().map(Set::of).orElse(Set.of());
        AdminReply<ReassignmentPlan> plan =
                TaffrailClient.await(RemoteAdmin.of(admin).reassignments().plan(topics));
        BalanceReport report = new BalanceReport(plan, streams);
        if (dryRun) {
            if (output.json()) {
                report.showAsJson(withBytes);
            } else {
                report.showAsText();
            }
            return true;
        }
        report.warn();
        if (plan.value().reassignments().isEmpty()) {
            report.sayThatNothingMoves();
            return throttle.bytesPerSecond().isEmpty() || begin(admin, moves, List.of());
        }
        return moves.begin(plan.value().reassignments(), throttle.bytesPerSecond(), false);
    }

    private boolean begin(Admin admin, ReassignmentRunner moves, List<PartitionReassignment> wanted)
            throws IOException {
        boolean idleThrottle =
                wanted.isEmpty()
                        && throttle.bytesPerSecond().isPresent()
                        && TaffrailClient.await(admin.listReassignments("")).isEmpty();
        TargetDiskSpaceCheck.warnings(admin, wanted).forEach(streams.err()::println);
        List<String> losses = SingleReplicaCheck.losses(admin, wanted);
        if (dryRun) {
            losses.forEach(streams.err()::println);
        } else {
            consent.require(streams, losses, "Move them?");
        }
        boolean accepted = moves.begin(wanted, throttle.bytesPerSecond(), dryRun);
        if (idleThrottle) {
            streams.err()
                    .println(
                            "no reassignment is in progress, so the throttle ends at once unless a decommissioning waits."
                                    + " Give --throttle to the command that starts the reassignments");
        }
        return accepted;
    }

    private List<PartitionReassignment> cancellations(Admin admin) {
        List<ReassignmentStatus> moves = AdminReply.values(underWay(admin));
        for (int brokerId : DecommissionQueries.behind(admin, moves)) {
            streams.err()
                    .println(
                            "the reassignments off broker %1$d will start again: to stop them, run 'taffrail broker decommission %1$d --cancel'"
                                    .formatted(brokerId));
        }
        return moves.stream().map(move -> PartitionReassignment.cancel(move.partition())).toList();
    }

    private List<PartitionReassignment> wanted(Admin admin) throws IOException {
        if (!brokerIds.isEmpty()) {
            return partitions.named().stream()
                    .map(partition -> PartitionReassignment.to(partition, brokerIds))
                    .toList();
        }
        if (cancel) {
            return cancellations(admin);
        }
        return file == null ? List.of() : ofFile();
    }

    private List<PartitionReassignment> ofFile() throws IOException {
        try (InputStream in = InputFile.open(Optional.of(file), streams.in())) {
            return ReassignmentFile.read(in, file.toString(), streams.err()::warn);
        }
    }

    private List<AdminReply<ReassignmentStatus>> underWay(Admin admin) {
        return TaffrailClient.await(
                        RemoteAdmin.of(admin).reassignments().list(partitions.topic().orElse("")))
                .stream()
                .filter(status -> isMeant(status.value().partition()))
                .toList();
    }

    private boolean isMeant(PartitionRef partition) {
        return partitions.filter().test(partition);
    }
}
