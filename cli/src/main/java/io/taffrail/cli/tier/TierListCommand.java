// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.StoreMarker;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail tier list}. */
@Command(
        name = "list",
        description = {
            "List the topics in a store, sorted by name.",
            "It compares the manifests with the listing of the objects. A topic gets a new tier when tiering is turned on, and when it is restored or recovered."
                    + " OFFSETS includes aborted records and the markers of transactions."
        })
final class TierListCommand implements Callable<Integer> {
    /** Maximum number of partitions that a note names. */
    private static final int NAMED = 10;

    private final Streams streams;

    @Mixin private StoreOptions store;

    @Mixin private OutputOption output;

    /** Time before the first listing, so that a slow one does not make new manifests look old. */
    private long startMs;

    TierListCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        startMs = Clock.SYSTEM.wallMs();
        try (StoreReader reader = store.open()) {
            TierCatalog.Contents contents = reader.contents();
            TierCatalog.Inventory inventory = reader.describeAll(contents);
            List<StoredTopic> topics = inventory.topics();
            Map<TierId, String> unreadable = inventory.unreadable();
            if (output.json()) {
                printJson(contents, topics, unreadable);
            } else {
                table(contents, topics, unreadable).writeTo(streams.out());
            }
            topics.stream()
                    .filter(topic -> contents.successorOf(topic.tier().tierId()).isEmpty())
                    .forEach(topic -> older(topic).warn(streams));
            if (topics.isEmpty() && unreadable.isEmpty()) {
                streams.err().println(reader.location() + " has no topics");
                if (!StoreMarker.hasAny(reader.store())) {
                    streams.err()
                            .warn(
                                    "no cluster has marked this place as its store. Give the whole tier.store of the brokers, with its prefix");
                }
            }
        }
        return ExitCode.OK;
    }

    private TextTable table(
            TierCatalog.Contents contents,
            List<StoredTopic> topics,
            Map<TierId, String> unreadable) {
        TextTable table =
                new TextTable(
                        "TOPIC",
                        "TIER",
                        "PARTITIONS",
                        "OFFSETS",
                        "BYTES",
                        "LAST WRITE",
                        "CLUSTER",
                        "NOTES");
        for (StoredTopic topic : topics) {
            table.row(
                    topic.name(),
                    topic.tier().tierId(),
                    topic.partitions().size(),
                    records(topic),
                    topic.bytes(),
                    Instant.ofEpochMilli(topic.writeTimeMs()).truncatedTo(ChronoUnit.SECONDS),
                    topic.clusterId(),
                    String.join("; ", notes(contents, topic)));
        }
        unreadable.forEach((id, why) ->
                table.row(
                        "",
                        id,
                        "",
                        "",
                        "",
                        "",
                        "",
                        contents.successorOf(id)
                                .map(next -> "taken over by " + next)
                                .orElse("unreadable: " + why)));
        return table;
    }

    private List<String> notes(TierCatalog.Contents contents, StoredTopic topic) {
        List<String> notes = new ArrayList<>();
        contents.successorOf(topic.tier().tierId())
                .ifPresent(next -> notes.add("taken over by " + next));
        former(topic).ifPresent(former -> notes.add("continues " + former));
        named(missing(topic)).ifPresent(names -> notes.add("no manifest in partition " + names));
        named(damaged(topic))
                .ifPresent(names -> notes.add("damaged manifest in partition " + names));
        named(incomplete(topic))
                .ifPresent(names -> notes.add("objects are missing in partition " + names));
        named(older(topic).partitions())
                .ifPresent(names ->
                        notes.add("older manifests have more records in partition " + names));
        return notes;
    }

    private OlderRecordsReport older(StoredTopic topic) {
        return OlderRecordsReport.of(topic, startMs);
    }

    private static Optional<String> named(List<Integer> partitions) {
        String first =
                partitions.stream()
                        .limit(NAMED)
                        .map(String::valueOf)
                        .collect(Collectors.joining(","));
        return partitions.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        partitions.size() > NAMED
                                ? first + " and " + (partitions.size() - NAMED) + " more"
                                : first);
    }

    private void printJson(
            TierCatalog.Contents contents, List<StoredTopic> topics, Map<TierId, String> unreadable)
            throws IOException {
        try (JsonLines lines = new JsonLines(streams.out())) {
            for (StoredTopic topic : topics) {
                lines.line(json -> {
                    fields(json, topic);
                    older(topic).writeField(json);
                    tierField(json, "takenOverBy", contents.successorOf(topic.tier().tierId()));
                });
            }
            for (var tier : unreadable.entrySet()) {
                lines.line(json -> {
                    json.writeStringField("tierId", tier.getKey().toString());
                    json.writeStringField("unreadable", tier.getValue());
                    tierField(json, "takenOverBy", contents.successorOf(tier.getKey()));
                });
            }
        }
    }

    private static void fields(JsonGenerator json, StoredTopic topic) throws IOException {
        json.writeStringField("topic", topic.name());
        json.writeStringField("topicId", topic.tier().topicId().toString());
        json.writeStringField("tierId", topic.tier().tierId().toString());
        json.writeNumberField("partitionCount", topic.partitions().size());
        JsonLines.int64(json, "records", records(topic));
        JsonLines.int64(json, "remoteBytes", topic.bytes());
        JsonLines.int64(json, "lastWriteTimeMs", topic.writeTimeMs());
        json.writeStringField("clusterId", topic.clusterId());
        numbersField(json, "missingPartitions", missing(topic));
        numbersField(json, "damagedPartitions", damaged(topic));
        numbersField(json, "incompletePartitions", incomplete(topic));
        tierField(json, "continues", former(topic));
    }

    private static void tierField(JsonGenerator json, String name, Optional<TierId> tier)
            throws IOException {
        if (tier.isPresent()) {
            json.writeStringField(name, tier.get().toString());
        }
    }

    private static void numbersField(JsonGenerator json, String name, List<Integer> numbers)
            throws IOException {
        json.writeArrayFieldStart(name);
        for (int number : numbers) {
            json.writeNumber(number);
        }
        json.writeEndArray();
    }

    private static long records(StoredTopic topic) {
        return topic.partitions().stream()
                .mapToLong(each -> each.endOffset() - each.logStartOffset() - each.skippedOffsets())
                .sum();
    }

    private static Optional<TierId> former(StoredTopic topic) {
        return topic.tier().former().stream().map(FormerTier::tierId).findFirst();
    }

    private static List<Integer> missing(StoredTopic topic) {
        return partitions(topic, StoredTopic.Partition::isMissing);
    }

    private static List<Integer> incomplete(StoredTopic topic) {
        return partitions(topic, each -> each.loss().isPresent());
    }

    private static List<Integer> damaged(StoredTopic topic) {
        return partitions(topic, each -> each.failure().isPresent());
    }

    private static List<Integer> partitions(
            StoredTopic topic, Predicate<StoredTopic.Partition> which) {
        return topic.partitions().stream()
                .filter(which)
                .map(StoredTopic.Partition::partition)
                .toList();
    }
}
