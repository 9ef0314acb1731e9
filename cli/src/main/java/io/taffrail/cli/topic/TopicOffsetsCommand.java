// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail topic offsets}. */
@Command(
        name = "offsets",
        description = {
            "Show the start and end offsets of each partition of a topic.",
            "LOG START is the first available offset. HIGH WATERMARK is the offset after the last"
                    + " stored record. Readers wait below it while a transaction is open."
        })
final class TopicOffsetsCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NAME", converter = TopicName.class, description = "The topic.")
    private String name;

    TopicOffsetsCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    /** Start and end of a partition, or the error if they are unknown. */
    private record Ends(ListedOffset start, ListedOffset end) {
        Optional<TaffrailException> error() {
            return start.error().or(end::error);
        }
    }

    @Override
    public Integer call() throws IOException {
        Map<PartitionRef, Ends> found;
        try (TaffrailClient client = connection.open()) {
            found = find(client.admin());
        }
        if (output.json()) {
            writeJson(found);
        } else {
            writeTable(found);
        }
        for (Map.Entry<PartitionRef, Ends> partition : found.entrySet()) {
            Optional<TaffrailException> error = partition.getValue().error();
            if (error.isPresent()) {
                throw new CommandFailedException(
                        partition.getKey() + ": " + error.get().getMessage(), error.get());
            }
        }
        return ExitCode.OK;
    }

    private Map<PartitionRef, Ends> find(Admin admin) {
        int partitions = TaffrailClient.await(admin.describeTopic(name)).partitionCount();
        Map<PartitionRef, OffsetSpec> earliest = new LinkedHashMap<>();
        Map<PartitionRef, OffsetSpec> latest = new LinkedHashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            earliest.put(PartitionRef.of(name, partition), OffsetSpec.earliest());
        }
        Map<PartitionRef, ListedOffset> starts = TaffrailClient.await(admin.listOffsets(earliest));
        // A partition without a leader would use up the request timeout a second time.
        earliest.keySet().stream()
                .filter(ref -> starts.get(ref).error().isEmpty())
                .forEach(ref -> latest.put(ref, OffsetSpec.latest()));
        Map<PartitionRef, ListedOffset> ends =
                latest.isEmpty() ? Map.of() : TaffrailClient.await(admin.listOffsets(latest));
        Map<PartitionRef, Ends> found = new LinkedHashMap<>();
        earliest.keySet()
                .forEach(ref ->
                        found.put(
                                ref,
                                new Ends(
                                        starts.get(ref), ends.getOrDefault(ref, starts.get(ref)))));
        return found;
    }

    private void writeTable(Map<PartitionRef, Ends> found) throws IOException {
        TextTable table = new TextTable("PARTITION", "LOG START", "HIGH WATERMARK");
        found.forEach((partition, ends) ->
                table.row(partition.partition(), cell(ends.start), cell(ends.end)));
        table.writeTo(streams.out());
    }

    private static Object cell(ListedOffset offset) {
        return offset.offset().isPresent() ? offset.offset().getAsLong() : "";
    }

    private void writeJson(Map<PartitionRef, Ends> found) throws IOException {
        try (JsonLines lines = new JsonLines(streams.out())) {
            for (Map.Entry<PartitionRef, Ends> partition : found.entrySet()) {
                lines.line(json -> {
                    json.writeStringField("topic", name);
                    json.writeNumberField("partition", partition.getKey().partition());
                    Ends ends = partition.getValue();
                    if (ends.start.offset().isPresent()) {
                        JsonLines.int64(json, "logStartOffset", ends.start.offset().getAsLong());
                    }
                    if (ends.end.offset().isPresent()) {
                        JsonLines.int64(json, "highWatermark", ends.end.offset().getAsLong());
                    }
                });
            }
        }
    }
}
