// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import com.google.common.collect.Lists;
import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.tier.BucketOptions;
import io.taffrail.cli.tier.StoreReader;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.RecoveryPoint;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.tier.backup.BackupSeries;
import io.taffrail.tier.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail backup list}. */
@Command(
        name = "list",
        description = {
            "List the recovery points in a store, the oldest first.",
            "Without LOCATION, it asks the cluster about its own store."
        })
final class BackupListCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Parameters(
            paramLabel = "LOCATION",
            arity = "0..1",
            description = "Read this store without a cluster: a directory, or s3://bucket/prefix.")
    private String location;

    @Mixin private BucketOptions bucket;
    @Mixin private OutputOption output;

    BackupListCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        List<RecoveryPoint> all = list();
        TextTable table = new TextTable("TIME", "AGE", "CLUSTER", "TAKEN OVER BY");
        table.omitIfEmpty("TAKEN OVER BY");
        for (RecoveryPoint point : Lists.reverse(all)) {
            table.row(
                    point.time(),
                    RecoveryPointOptions.ageOf(point),
                    point.clusterId(),
                    point.takenOverBy());
            if (output.json()) {
                printJson(point);
            }
        }
        if (all.isEmpty()) {
            streams.err()
                    .println(
                            (location == null ? "the cluster's store" : location)
                                    + " has no recovery points. A cluster takes them if it has topics and backup.interval.ms");
        } else if (!output.json()) {
            table.writeTo(streams.out());
        }
        return ExitCode.OK;
    }

    private List<RecoveryPoint> list() throws IOException {
        if (location == null) {
            bucket.requireNone();
            try (TaffrailClient client = connection.open(Duration.ofMinutes(1))) {
                return TaffrailClient.await(RemoteAdmin.of(client.admin()).backups().list());
            }
        }
        try (StoreReader reader = bucket.open(location)) {
            return BackupSeries.withPoints(reader.readBackups(BackupStore::allSeries)).stream()
                    .flatMap(series ->
                            series.points().stream()
                                    .map(point ->
                                            RecoveryPointOptions.shown(
                                                    point,
                                                    series.successors().stream()
                                                            .findFirst()
                                                            .map(UUID::toString)
                                                            .orElse(""))))
                    .toList();
        }
    }

    private void printJson(RecoveryPoint point) throws IOException {
        JsonLines.print(
                streams.out(),
                json -> {
                    RecoveryPointOptions.write(json, point);
                    if (!point.takenOverBy().isEmpty()) {
                        json.writeStringField("takenOverBy", point.takenOverBy());
                    }
                });
    }
}
