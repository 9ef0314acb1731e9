// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import com.google.common.base.Joiner;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.console.live.ConsoleClusterCache;
import io.taffrail.console.web.ConsoleRequestException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Follows a topic for the console's live tail, and returns the new records that match the query. Of
 * a burst it keeps only the newest, because no person reads more. For one thread.
 */
public final class RecordTail implements AutoCloseable {
    /** Limits memory, because each partition may exceed its share of the buffer by one batch. */
    private static final int MOST_PARTITIONS = 256;

    private static final int ROWS_AT_ONCE = 50;
    private static final Duration INTERVAL = Duration.ofMillis(250);

    /** Offset in a cursor for a partition whose end was never known. */
    private static final long UNKNOWN = 999_999_999_999_999_999L;

    private final Consumer consumer;
    private final RecordQuery query;
    private final TailWatch watch;
    private final Map<Integer, Long> next = new TreeMap<>();
    private long matched;
    private long skipped;

    /** Starts at the cursor of the query, or else at the end. */
    public RecordTail(
            TaffrailClient client,
            ConsoleClusterCache monitor,
            TopicDescription topic,
            RecordQuery query) {
        this.query = query;
        List<PartitionDescription> partitions = select(topic);
        watch = new TailWatch(client.admin(), monitor, topic, query);
        consumer = client.newConsumer(OffsetRangeReader.SETTINGS);
        for (int i = 0; i < partitions.size(); i++) {
            // At a known offset, so that no record is missed after the page says that it listens.
            long end =
                    partitions
                            .get(i)
                            .offsets()
                            .map(PartitionOffsets::highWatermark)
                            .orElse(OptionalLong.empty())
                            .orElse(UNKNOWN);
            long start =
                    query.cursor().isEmpty()
                            ? end
                            : i < query.cursor().size() ? query.cursor().get(i) : 0;
            follow(partitions.get(i), start == UNKNOWN ? end : start);
        }
    }

    private List<PartitionDescription> select(TopicDescription topic) {
        List<PartitionDescription> partitions = query.select(topic);
        if (partitions.size() > MOST_PARTITIONS) {
            throw ConsoleRequestException.invalid(
                    "A live tail follows at most " + MOST_PARTITIONS + " partitions. Choose one.");
        }
        return partitions;
    }

    private void follow(PartitionDescription partition, long offset) {
        if (next.putIfAbsent(partition.partition(), offset) == null) {
            consumer.assign(
                    PartitionRef.of(query.topic(), partition.partition()),
                    offset == UNKNOWN ? StartFrom.latest() : StartFrom.offset(offset));
        }
    }

    /** Reads for a quarter of a second, and returns the matches, the newest first. */
    public List<RecordRow> next() {
        watch.poll()
                .map(this::select)
                .ifPresent(partitions -> partitions.forEach(added -> follow(added, 0)));
        Deque<RecordRow> newest = new ArrayDeque<>();
        long endNanos = System.nanoTime() + INTERVAL.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            List<ConsumerRecord> read = consumer.poll(OffsetRangeReader.POLL);
            read.forEach(record -> next.put(record.partition(), record.offset() + 1));
            List<ConsumerRecord> found = read.stream().filter(query.filter()).toList();
            matched += found.size();
            skipped += found.size();
            found.stream()
                    .skip(Math.max(0, found.size() - ROWS_AT_ONCE))
                    .map(record -> RecordRow.of(record, query.decoders()))
                    .forEach(newest::addFirst);
            while (newest.size() > ROWS_AT_ONCE) {
                newest.removeLast();
            }
        }
        skipped -= newest.size();
        return newest.stream()
                .sorted(Comparator.comparingLong(RecordRow::timestampMs).reversed())
                .toList();
    }

    /** Returns the cursor with which another tail continues this one. */
    public String cursor() {
        return Joiner.on('.').join(next.values());
    }

    /** Returns the offsets that wait for a transaction. */
    public List<PartitionOffsetRange> held() {
        return watch.held();
    }

    public long matched() {
        return matched;
    }

    /** Returns the number of matches that {@link #next} has left out. */
    public long skipped() {
        return skipped;
    }

    /** Returns why a partition cannot be read at present. */
    public Optional<TaffrailException> failure() {
        return consumer.lastFailure();
    }

    @Override
    public void close() {
        consumer.close();
    }
}
