// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.group.RecordMemoryEstimate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * Schedules records for a processor whose handler takes batches. The partitions take turns, so each
 * gets an equal share of a batch. The caller reports the outcome of a batch before it makes any
 * other call.
 */
final class BatchSchedule implements HandlerSchedule<BatchSchedule.Batch> {
    record Batch(List<ConsumerRecord> records, long failures) implements HandlerSchedule.Task {}

    private final int maxRecords;
    private final long maxWaitNanos;
    private final Map<PartitionRef, Queue<ConsumerRecord>> buffers = new HashMap<>();
    private final Queue<Queue<ConsumerRecord>> turns = new ArrayDeque<>(); // the same buffers

    /** A list that has failed, or its single records. They come before all others. */
    private final Deque<Batch> again = new ArrayDeque<>();

    private final Map<PartitionRef, ConsumerRecord> progress = new LinkedHashMap<>();
    private long count;
    private long bytes;
    private long waitingSince;
    private long againAt;

    BatchSchedule(int maxRecords, Duration maxWait) {
        this.maxRecords = maxRecords;
        this.maxWaitNanos = maxWait.toNanos();
    }

    @Override
    public boolean wants(PartitionRef partition) {
        Queue<ConsumerRecord> buffer = buffers.get(partition);
        return bytes < RecordMemoryEstimate.FULL_LIST
                && (buffer == null || buffer.size() < maxRecords);
    }

    @Override
    public void add(List<ConsumerRecord> records, long now) {
        Queue<ConsumerRecord> buffer =
                buffers.computeIfAbsent(
                        records.get(0).partitionRef(), absent -> new ArrayDeque<>());
        if (buffer.isEmpty()) {
            turns.add(buffer);
        }
        if (count == 0) {
            waitingSince = now;
        }
        buffer.addAll(records);
        count += records.size();
        bytes += RecordMemoryEstimate.of(records);
    }

    @Override
    public long due() {
        if (!again.isEmpty()) {
            return againAt;
        }
        if (count == 0) {
            return NEVER;
        }
        return count >= maxRecords || bytes >= RecordMemoryEstimate.FULL_LIST
                ? waitingSince
                : waitingSince + maxWaitNanos;
    }

    @Override
    public Batch next(long now) {
        if (now < due()) {
            return null;
        }
        if (!again.isEmpty()) {
            return again.remove();
        }
        waitingSince = now; // else the rest of a backlog would leave as a small list
        return new Batch(takeInTurns(), 0);
    }

    private List<ConsumerRecord> takeInTurns() {
        List<ConsumerRecord> records = new ArrayList<>();
        long bytesBefore = bytes;
        while (count > 0
                && records.size() < maxRecords
                && bytesBefore - bytes < RecordMemoryEstimate.FULL_LIST) {
            Queue<ConsumerRecord> buffer = turns.remove();
            ConsumerRecord record = buffer.remove();
            records.add(record);
            count--;
            bytes -= RecordMemoryEstimate.of(record);
            if (buffer.isEmpty()) {
                buffers.remove(record.partitionRef());
            } else {
                turns.add(buffer);
            }
        }
        return Collections.unmodifiableList(records);
    }

    @Override
    public void finish(Batch batch) {
        batch.records().forEach(record -> progress.put(record.partitionRef(), record));
    }

    @Override
    public void repeat(Batch batch, HandlerOutcome.Again how, long now) {
        againAt = now + how.delay().toNanos();
        if (how.alone()) {
            batch.records()
                    .forEach(record -> again.add(new Batch(List.of(record), how.failures())));
        } else {
            again.addFirst(new Batch(batch.records(), how.failures()));
        }
    }

    @Override
    public List<ConsumerRecord> takeProgress() {
        List<ConsumerRecord> last = List.copyOf(progress.values());
        progress.clear();
        return last;
    }

    @Override
    public void drop(PartitionRef partition) {
        Queue<ConsumerRecord> buffer = buffers.remove(partition);
        if (buffer != null) {
            turns.removeIf(each -> each.element().partitionRef().equals(partition));
            count -= buffer.size();
            bytes -= RecordMemoryEstimate.of(buffer);
        }
        for (int left = again.size(); left > 0; left--) {
            Batch batch = again.remove();
            List<ConsumerRecord> rest =
                    batch.records().stream()
                            .filter(each -> !each.partitionRef().equals(partition))
                            .toList();
            if (!rest.isEmpty()) {
                again.add(new Batch(rest, batch.failures()));
            }
        }
    }

    @Override
    public boolean isRunning(PartitionRef partition) {
        return false;
    }

    @Override
    public int retrying() {
        return again.stream().mapToInt(batch -> batch.records().size()).sum();
    }
}
