// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.cli.Streams;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Consumes as a member of a consumer group, and prints the records to stdout. It commits a record's
 * offset only after the record is written.
 */
final class GroupConsumption {
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final int BUFFER_BYTES = 256 << 10;
    private static final int SHOWN_PARTITIONS = 20;

    private final GroupConsumer consumer;
    private final RecordFormat format;
    private final long maxRecords;
    private long written;
    private long committed;

    /** Offset of the first written record of each partition. */
    private final Map<PartitionRef, Long> starts = new LinkedHashMap<>();

    GroupConsumption(GroupConsumer consumer, RecordFormat format, long maxRecords) {
        this.consumer = consumer;
        this.format = format;
        this.maxRecords = maxRecords;
    }

    /** Writes records until {@code maxRecords} or {@code stopped}. */
    void run(Streams streams, BooleanSupplier stopped) throws IOException {
        try {
            write(streams.out(), stopped);
        } finally {
            if (committed > 0 && streams.out().hasReaderLeft()) {
                streams.err().println(pipeWarning());
            }
        }
    }

    /**
     * Returns a warning, because a writer cannot know how much the reader of a pipe has processed.
     */
    private String pipeWarning() {
        String began =
                starts.entrySet().stream()
                        .limit(SHOWN_PARTITIONS)
                        .map(start -> start.getKey() + " at offset " + start.getValue())
                        .collect(
                                Collectors.joining(
                                        ", ", "", starts.size() > SHOWN_PARTITIONS ? ", ..." : ""));
        return "warning: the reader of stdout has left. This command committed "
                + committed
                + " records, so the group skips those that the reader did not process. It began in "
                + began
                + ". Go back with 'taffrail group reset', or take fewer records with --max-records";
    }

    private void write(OutputStream out, BooleanSupplier stopped) throws IOException {
        OutputStream buffered = new BufferedOutputStream(out, BUFFER_BYTES);
        RecordFormat.Sink sink = format.to(buffered);
        List<CompletableFuture<Void>> commits = List.of();
        while (written < maxRecords && !stopped.getAsBoolean()) {
            Map<PartitionRef, ConsumerRecord> last = new HashMap<>();
            for (ConsumerRecord record : consumer.poll(WAIT)) {
                if (written == maxRecords) {
                    break;
                }
                sink.write(record);
                written++;
                if (last.put(record.partitionRef(), record) == null) {
                    starts.putIfAbsent(record.partitionRef(), record.offset());
                }
            }
            buffered.flush();
            if (!last.isEmpty()) {
                commits = last.values().stream().map(consumer::commitAsync).toList();
                committed = written;
            }
        }
        commits.forEach(TaffrailClient::await);
    }
}
