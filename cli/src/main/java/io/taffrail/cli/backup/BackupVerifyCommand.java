// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.tier.StoreOptions;
import io.taffrail.cli.tier.StoreReader;
import io.taffrail.model.PlainText;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.backup.BackupSeries;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointReport;
import io.taffrail.tier.backup.RecoveryPointVerifier.Hole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail backup verify}. */
@Command(
        name = "verify",
        description = {
            "Download and check all that a recovery point needs, without a cluster.",
            "It only reads, also the objects of tiered topics. The exit code is 1 if records are missing or damaged."
        })
final class BackupVerifyCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private StoreOptions store;
    @Mixin private RecoveryPointOptions choice;
    @Mixin private OutputOption output;

    BackupVerifyCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        try (StoreReader reader = store.open()) {
            BackupPoint point =
                    BackupSeries.choose(
                                    reader.readBackups(BackupStore::allSeries),
                                    choice.from(),
                                    reader.location())
                            .upTo(choice.at())
                            .get(0);
            RecoveryPointReport report = reader.check(point);
            List<Hole> holes = report.holes();
            if (!holes.isEmpty()
                    && !reader.readBackups(backups -> backups.series(point.clusterId()))
                            .points()
                            .contains(point)) {
                throw new CommandFailedException(
                        "the recovery point of %s has expired during the check. Check a newer one"
                                .formatted(point.time()));
            }
            print(point, report);
            return holes.isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
        } catch (BackupSeries.ChoiceException e) {
            throw new CommandFailedException(e.getMessage());
        }
    }

    private void print(BackupPoint point, RecoveryPointReport report) throws IOException {
        List<Hole> holes = report.holes();
        List<String> excluded = report.excluded();
        if (output.json()) {
            printJson(point, holes);
        } else {
            List<String> lines =
                    new ArrayList<>(
                            holes.stream().map(hole -> PlainText.line(hole.toString())).toList());
            lines.add(
                    "the recovery point of %s %s: topics %d, partitions %d"
                            .formatted(
                                    point.time(),
                                    holes.isEmpty() ? "is whole" : "lacks records",
                                    report.topics(),
                                    report.partitions()));
            streams.out().write((String.join("\n", lines) + "\n").getBytes(UTF_8));
        }
        if (!holes.isEmpty()) {
            streams.err()
                    .println(
                            "Later points use the same objects. If the cluster still runs, 'taffrail backup now --full' copies all records again that are not tiered");
        }
        if (!excluded.isEmpty()) {
            streams.err()
                    .println("excluded by backup.enable=false: " + String.join(", ", excluded));
        }
    }

    private void printJson(BackupPoint point, List<Hole> holes) throws IOException {
        JsonLines.print(
                streams.out(),
                json -> {
                    RecoveryPointOptions.write(json, RecoveryPointOptions.shown(point, ""));
                    json.writeBooleanField("whole", holes.isEmpty());
                    json.writeArrayFieldStart("holes");
                    for (Hole hole : holes) {
                        json.writeStartObject();
                        json.writeStringField("topic", hole.topic());
                        json.writeNumberField("partition", hole.partition());
                        json.writeNumberField("fromOffset", hole.fromOffset());
                        json.writeNumberField("endOffset", hole.endOffset());
                        json.writeStringField("problem", hole.problem());
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                });
    }
}
