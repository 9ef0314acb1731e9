// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Entries that the clients of a cluster could see, and when. It looks at the logs after each step.
 */
public final class CommitHistory {
    /** Partition by its names, which a restore keeps. */
    public record Name(String topic, int partition) {}

    /** What one partition has committed. */
    public static final class Log {
        /** Time of the step in which each high watermark was first seen. */
        private final NavigableMap<Long, Long> timesMs = new TreeMap<>(Map.of(0L, 0L));

        private final NavigableMap<Long, ByteBuffer> entries = new TreeMap<>();

        /** Returns the time at which the high watermark reached an offset, or the end of time. */
        public long reachedMs(long offset) {
            return Optional.ofNullable(timesMs.ceilingEntry(offset))
                    .map(Map.Entry::getValue)
                    .orElse(Long.MAX_VALUE);
        }

        /** Returns the entries that end in a range. */
        public List<ByteBuffer> between(long fromOffset, long endOffset) {
            return List.copyOf(entries.subMap(fromOffset, false, endOffset, true).values());
        }
    }

    private final SimCluster cluster;
    private final Map<Name, Log> logs = new HashMap<>();

    public CommitHistory(SimCluster cluster) {
        this.cluster = cluster;
    }

    public Log of(Name name) {
        return logs.computeIfAbsent(name, any -> new Log());
    }

    public void look() {
        long nowMs = cluster.brokers().get(0).clock().wallMs();
        for (SimBroker broker : cluster.brokers()) {
            if (broker.isUp()) {
                broker.broker()
                        .ifPresent(running ->
                                running.replicas().openLogs().forEach(log -> look(log, nowMs)));
            }
        }
    }

    private void look(PartitionLog local, long nowMs) {
        if (local.highWatermark() == 0) {
            return;
        }
        Log log = of(new Name(local.partition().topic(), local.partition().partition()));
        long known = log.timesMs.lastKey();
        if (local.highWatermark() > known) {
            read(local, known, local.highWatermark())
                    .forEach(
                            entry -> log.entries.put(RecordBatchLayout.endOffset(entry, 0), entry));
            log.timesMs.put(local.highWatermark(), nowMs);
        }
    }

    /** Returns the entries of a log, as far as it has them. */
    public static List<ByteBuffer> read(PartitionLog log, long fromOffset, long endOffset) {
        List<ByteBuffer> entries = new ArrayList<>();
        try {
            long next = Math.max(fromOffset, log.logStartOffset());
            while (next < endOffset
                    && log.read(next, endOffset, 1 << 20) instanceof LogSlice slice
                    && slice.bytes() > 0) {
                try (slice) {
                    entries.addAll(split(slice.copy()));
                    next = slice.nextOffset();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entries;
    }

    public static List<ByteBuffer> split(ByteBuffer run) {
        List<ByteBuffer> entries = new ArrayList<>();
        for (int at = 0; at < run.limit(); at += RecordBatchLayout.entryBytes(run, at)) {
            entries.add(run.slice(at, RecordBatchLayout.entryBytes(run, at)));
        }
        return entries;
    }

    /**
     * Returns the offset of each key's value in the entries of {@link SimTable}, without deleted
     * keys.
     */
    public static Map<String, Long> tableOf(List<ByteBuffer> entries) {
        Map<String, Long> table = new TreeMap<>();
        entries.forEach(entry ->
                StoredRecords.forEach(
                        entry,
                        (record, offset) -> {
                            String name = StoredTables.name(record);
                            table.compute(
                                    RecordForm.key(name),
                                    (key, before) -> RecordForm.isDeletion(name) ? null : offset);
                        }));
        return table;
    }
}
