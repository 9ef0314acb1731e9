// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.console.web.Refusal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Reader of new records. Of a burst it keeps only the newest, because no person reads more. For one
 * thread.
 */
public final class RecordTail implements AutoCloseable {
    /** Limits memory, because each partition may exceed its share of the buffer by one batch. */
    private static final int MOST_PARTITIONS = 256;

    private static final int ROWS_AT_ONCE = 50;
    private static final Duration INTERVAL = Duration.ofMillis(250);

    private final Consumer consumer;
    private final Predicate<ConsumerRecord> filter;
    private long matched;
    private long skipped;

    public RecordTail(TaffrailClient client, RecordQuery query) {
        List<PartitionDescription> partitions =
                query.select(
                        TaffrailClient.await(client.admin().describeTopic(query.topic(), true)));
        if (partitions.size() > MOST_PARTITIONS) {
            throw Refusal.invalid(
                    "A live tail follows at most " + MOST_PARTITIONS + " partitions. Choose one.");
        }
        filter = query.filter();
        consumer = client.newConsumer(RangeReader.SETTINGS);
        for (PartitionDescription partition : partitions) {
            // At a known offset, so that no record is missed after the page says that it listens.
            OptionalLong end =
                    partition
                            .offsets()
                            .map(PartitionOffsets::highWatermark)
                            .orElse(OptionalLong.empty());
            consumer.assign(
                    PartitionRef.of(query.topic(), partition.partition()),
                    end.isPresent() ? StartFrom.offset(end.getAsLong()) : StartFrom.latest());
        }
    }

    /** Reads for a quarter of a second, and returns the matches, the newest first. */
    public List<RecordRow> next() {
        Deque<RecordRow> newest = new ArrayDeque<>();
        long endNanos = System.nanoTime() + INTERVAL.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            List<ConsumerRecord> found =
                    consumer.poll(RangeReader.POLL).stream().filter(filter).toList();
            matched += found.size();
            skipped += found.size();
            found.stream()
                    .skip(Math.max(0, found.size() - ROWS_AT_ONCE))
                    .map(RecordRow::of)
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
