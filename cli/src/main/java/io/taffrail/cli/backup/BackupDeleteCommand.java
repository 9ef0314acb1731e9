// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.BackupAdminCalls;
import io.taffrail.client.control.RecoveryPoint;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail backup delete}. */
@Command(
        name = "delete",
        description = {
            "Delete recovery points of this cluster before they expire.",
            "It says which, and asks first. Their objects leave the store within ten minutes."
        })
final class BackupDeleteCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;

    @Option(
            names = "--before",
            paramLabel = "TIME",
            converter = RecoveryPointOptions.Time.class,
            description =
                    "Delete the points before this time, such as 2027-01-31T12:00:00Z, or this age, such as 2d. The newest point stays.")
    private Instant before;

    @Option(names = "--all", description = "Delete all points, also the newest.")
    private boolean all;

    @Option(names = "--dry-run", description = "Only say which points it would delete.")
    private boolean dryRun;

    BackupDeleteCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (all == (before != null)) {
            throw new ParameterException(spec.commandLine(), "give either --before or --all");
        }
        if (before != null && before.isAfter(Instant.now().plusSeconds(60))) {
            throw new ParameterException(
                    spec.commandLine(), "--before %s is in the future".formatted(before));
        }
        BackupAdminCalls.Deletion plan = send(/* validateOnly= */ true);
        if (plan.points().isEmpty() && plan.takenOverClusterId().isEmpty()) {
            if (all && !dryRun) {
                var _ = send(/* validateOnly= */ false); // ends a first attempt that has failed
            }
            streams.err().println("there is no recovery point to delete");
            return ExitCode.OK;
        }
        String loss =
                "This deletes %s.%s"
                        .formatted(describe(plan), all ? " The cluster then has no backup." : "");
        if (dryRun) {
            streams.err().println(loss);
            show(plan);
            return ExitCode.OK;
        }
        consent.require(streams, List.of(loss), "Delete?");
        BackupAdminCalls.Deletion done = send(/* validateOnly= */ false);
        show(done);
        streams.err().println("deleted " + describe(done));
        for (String clusterId : done.leftClusterIds()) {
            streams.err()
                    .warn(
                            "the folder backups/%s/ from before a recovery stays in the store. If that cluster is gone, delete it yourself"
                                    .formatted(clusterId));
        }
        return ExitCode.OK;
    }

    private void show(BackupAdminCalls.Deletion deletion) throws IOException {
        if (output.json()) {
            for (RecoveryPoint point : deletion.points()) {
                JsonLines.print(streams.out(), json -> RecoveryPointOptions.write(json, point));
            }
        }
    }

    private static String describe(BackupAdminCalls.Deletion deletion) {
        return describe(deletion.points())
                + deletion.takenOverClusterId()
                        .map(id -> " of this cluster, and all points of the former cluster " + id)
                        .orElse("");
    }

    private static String describe(List<RecoveryPoint> points) {
        if (points.isEmpty()) {
            return "no recovery point";
        }
        RecoveryPoint first = points.get(0);
        RecoveryPoint last = points.get(points.size() - 1);
        return first.equals(last)
                ? "the recovery point of " + last.time()
                : "%d recovery points from %s to %s"
                        .formatted(points.size(), first.time(), last.time());
    }

    private BackupAdminCalls.Deletion send(boolean validateOnly) throws IOException {
        try (TaffrailClient client = connection.open()) {
            return TaffrailClient.await(
                    RemoteAdmin.of(client.admin())
                            .backups()
                            .delete(Optional.ofNullable(before), validateOnly));
        }
    }
}
