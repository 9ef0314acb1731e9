// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Consumes assigned partitions without a consumer group, and writes the records to an output stream
 * until a count, an end offset or a time is reached. It flushes the records before it waits for
 * more.
 */
public final class RecordConsumption {
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final int BUFFER_BYTES = 256 << 10;

    private final Consumer consumer;
    private final RecordFormat format;
    private final long maxRecords;
    private final OptionalLong endTimeMs;
    private long written;

    /** Creates a reader of the partitions that are assigned to {@code consumer}. */
    public RecordConsumption(Consumer consumer, RecordFormat format, long maxRecords) {
        this(consumer, format, maxRecords, OptionalLong.empty());
    }

    /** Creates a reader that ends each partition before its first record from that time on. */
    RecordConsumption(
            Consumer consumer, RecordFormat format, long maxRecords, OptionalLong endTimeMs) {
        this.endTimeMs = endTimeMs;
        this.consumer = consumer;
        this.format = format;
        this.maxRecords = maxRecords;
    }

    /**
     * Assigns partitions.
     *
     * @param untilEnd whether to read each partition only to its current end
     * @return the partitions that are skipped because they end before {@code start}
     * @throws TaffrailException with OFFSET_OUT_OF_RANGE if all partitions end before {@code
     *     start}. Without {@code untilEnd} the server reports the same error. The topic may have
     *     been deleted and created again.
     */
    public static List<PartitionRef> assign(
            Consumer consumer, List<PartitionRef> partitions, StartFrom start, boolean untilEnd) {
        return assign(
                consumer, partitions, start, untilEnd ? consumer.endOffsets(partitions) : Map.of());
    }

    /** Assigns partitions up to these ends, or without ends if there are none. */
    static List<PartitionRef> assign(
            Consumer consumer,
            List<PartitionRef> partitions,
            StartFrom start,
            Map<PartitionRef, Long> ends) {
        if (ends.isEmpty()) {
            partitions.forEach(partition -> consumer.assign(partition, start));
            return List.of();
        }
        long first = start instanceof StartFrom.AtOffset at ? at.offset() : 0;
        PartitionRef longest = Collections.max(partitions, Comparator.comparing(ends::get));
        if (ends.get(longest) < first) {
            throw TaffrailException.of(
                    LogError.OFFSET_OUT_OF_RANGE,
                    "%s has no offset %d: it ends at %d%s"
                            .formatted(
                                    longest,
                                    first,
                                    ends.get(longest),
                                    partitions.size() > 1
                                            ? ", and no other partition ends later"
                                            : ""));
        }
        List<PartitionRef> skipped = new ArrayList<>();
        for (PartitionRef partition : partitions) {
            long end = ends.get(partition);
            if (end < first) {
                skipped.add(partition);
            } else if (end > 0) {
                consumer.assign(partition, start, end);
            }
        }
        return skipped;
    }

    /**
     * Writes records until {@code maxRecords}, the end of all partitions, or {@code stopped}.
     * Returns the number of records.
     */
    public long run(OutputStream out, BooleanSupplier stopped) throws IOException {
        OutputStream buffered = new BufferedOutputStream(out, BUFFER_BYTES);
        RecordFormat.Sink sink = format.to(buffered);
        Set<PartitionRef> ended = new HashSet<>();
        while (written < maxRecords
                && !consumer.assignment().isEmpty()
                && !stopped.getAsBoolean()) {
            List<ConsumerRecord> records = consumer.poll(WAIT);
            for (ConsumerRecord record : records) {
                if (written == maxRecords) {
                    break;
                }
                if (endTimeMs.isPresent() && isPastTheEnd(record, ended)) {
                    continue;
                }
                sink.write(record);
                written++;
            }
            buffered.flush();
            if (consumer.isFinished()) {
                break;
            }
        }
        return written;
    }

    /**
     * Gives up a partition at the end time. Records that were polled with that one are past it too.
     */
    private boolean isPastTheEnd(ConsumerRecord record, Set<PartitionRef> ended) {
        if (record.timestampMs() >= endTimeMs.getAsLong() && ended.add(record.partitionRef())) {
            consumer.unassign(record.partitionRef());
        }
        return ended.contains(record.partitionRef());
    }
}
