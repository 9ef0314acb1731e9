// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TierOption;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.model.Clock;
import io.taffrail.model.PlainText;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.PartitionCheck.Finding;
import io.taffrail.tier.bucket.PartitionCheck.Result;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail tier verify}. */
@Command(
        name = "verify",
        description = {
            "Download all that a restore would need, and check it.",
            "It prints each problem with its topic, partition and offsets. The exit code is 1 if there is a problem,"
                    + " if the store fails, or if there is nothing to check."
        })
final class TierVerifyCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private StoreOptions store;

    @Mixin private OutputOption output;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            converter = TopicName.class,
            description = "Check only this topic.")
    private String topic;

    @Option(
            names = "--tier",
            paramLabel = "UUID",
            converter = TierOption.class,
            description = "Check only this tier, even if another one has taken it over.")
    private TierId tier;

    TierVerifyCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        try (StoreReader reader = store.open()) {
            TierCatalog.Contents contents = reader.contents();
            long problems = reportUnreadable(contents);
            List<TierCatalog.Folder> folders = new ArrayList<>();
            for (TierCatalog.Folder folder : contents.readable()) {
                if ((topic == null || topic.equals(folder.topic()))
                        && select(contents, folder.tier().tierId())) {
                    folders.add(folder);
                }
            }
            for (TierCatalog.Folder folder : folders) {
                long startMs = Clock.SYSTEM.wallMs();
                StoredTopic stored = reader.describe(folder);
                OlderRecordsReport older = OlderRecordsReport.of(stored, startMs);
                long found = report(stored, reader.check(stored), older);
                older.warn(streams);
                if (found > 0) {
                    noteRehearsal(stored.tier());
                }
                problems += found;
            }
            if (problems > 0) {
                throw new CommandFailedException(
                        "problems in %s: %d".formatted(reader.location(), problems));
            }
            if (folders.isEmpty()) {
                throw new CommandFailedException(
                        "nothing was checked, because %s has no %s. 'taffrail tier list' shows its topics"
                                .formatted(
                                        reader.location(),
                                        topic == null && tier == null
                                                ? "topics"
                                                : "such topic or tier"));
            }
        } catch (ReaderGoneException e) {
            // Other commands succeed then, but here that would say that the store is intact.
            throw new CommandFailedException(
                    "the check has stopped, because its output was closed");
        }
        return ExitCode.OK;
    }

    /**
     * Returns whether to check a tier. Reports one that is skipped because its successor deletes
     * its objects.
     */
    private boolean select(TierCatalog.Contents contents, TierId tierId) {
        if (tier != null) {
            return tier.equals(tierId);
        }
        Optional<TierId> successor = contents.successorOf(tierId);
        successor.ifPresent(next ->
                streams.err()
                        .println(
                                "skipped tier %s, which was taken over by %s"
                                        .formatted(tierId, next)));
        return successor.isEmpty();
    }

    /**
     * Prints the unreadable tiers, and returns their number. They count with --topic too, because
     * they may be the topic's.
     */
    private long reportUnreadable(TierCatalog.Contents contents) throws IOException {
        long count = 0;
        for (var each : contents.unreadable().entrySet()) {
            if (!select(contents, each.getKey())) {
                continue;
            }
            count++;
            if (output.json()) {
                JsonLines.print(
                        streams.out(),
                        json -> {
                            json.writeStringField("tierId", each.getKey().toString());
                            json.writeStringField("unreadable", each.getValue());
                        });
            } else {
                print("tier %s is unreadable: %s".formatted(each.getKey(), each.getValue()));
            }
        }
        return count;
    }

    private void noteRehearsal(TopicTier place) {
        if (!place.former().isEmpty() && !place.former().get(0).takenOver()) {
            streams.err()
                    .println(
                            "the tier %s only reads the objects of %s, whose cluster may have deleted them. If it is a discarded rehearsal, delete it with 'taffrail tier remove'"
                                    .formatted(place.tierId(), place.former().get(0).tierId()));
        }
    }

    /** Prints the result of a topic, and returns the number of its problems. */
    private long report(StoredTopic stored, List<Result> results, OlderRecordsReport older)
            throws IOException {
        long objects = results.stream().mapToLong(Result::objects).sum();
        long bytes = results.stream().mapToLong(Result::bytes).sum();
        long problems = results.stream().mapToLong(each -> each.findings().size()).sum();
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("topic", stored.name());
                        json.writeStringField("tierId", stored.tier().tierId().toString());
                        json.writeNumberField("partitionCount", results.size());
                        JsonLines.int64(json, "intactObjects", objects);
                        JsonLines.int64(json, "intactBytes", bytes);
                        problemsField(json, results);
                        older.writeField(json);
                    });
            return problems;
        }
        for (Result result : results) {
            for (Finding finding : result.findings()) {
                print(
                        "topic %s, partition %d%s: %s"
                                .formatted(
                                        stored.name(),
                                        result.partition(),
                                        hasOffsets(finding)
                                                ? ", offsets %d to %d"
                                                        .formatted(
                                                                finding.fromOffset(),
                                                                finding.endOffset() - 1)
                                                : "",
                                        finding.problem()));
            }
        }
        print(
                "topic %s, tier %s: partitions %d, intact objects %d, intact bytes %d, problems %d"
                        .formatted(
                                stored.name(),
                                stored.tier().tierId(),
                                results.size(),
                                objects,
                                bytes,
                                problems));
        return problems;
    }

    private static void problemsField(JsonGenerator json, List<Result> results) throws IOException {
        json.writeArrayFieldStart("problems");
        for (Result result : results) {
            for (Finding finding : result.findings()) {
                json.writeStartObject();
                json.writeNumberField("partition", result.partition());
                if (hasOffsets(finding)) {
                    JsonLines.int64(json, "fromOffset", finding.fromOffset());
                    JsonLines.int64(json, "endOffset", finding.endOffset());
                }
                json.writeStringField("message", finding.problem());
                json.writeEndObject();
            }
        }
        json.writeEndArray();
    }

    /** Returns false for a problem outside the records, such as a missing manifest. */
    private static boolean hasOffsets(Finding finding) {
        return finding.endOffset() > finding.fromOffset();
    }

    private void print(String line) throws IOException {
        streams.out().write((PlainText.line(line) + "\n").getBytes(UTF_8));
    }
}
