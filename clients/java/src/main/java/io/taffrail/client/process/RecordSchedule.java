// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.group.RecordMemoryEstimate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Chooses the next record for a processor whose handler takes one record at a time. It limits how
 * many handlers run at once, and holds failed records until their retry is due. Partitions take
 * turns after each record, and a {@code KeyOrderedWindow} keeps the order within each.
 */
final class RecordSchedule implements HandlerSchedule<KeyOrderedWindow.Entry> {
    private record Retry(long due, KeyOrderedWindow.Entry entry) {}

    private final int concurrency;
    private final Map<PartitionRef, KeyOrderedWindow> partitions = new LinkedHashMap<>();

    /** Partitions in which a record may begin, each once. */
    private final Queue<KeyOrderedWindow> turns = new ArrayDeque<>();

    private final Queue<Retry> retries = new PriorityQueue<>(Comparator.comparingLong(Retry::due));
    private final Map<PartitionRef, Integer> repeats = new LinkedHashMap<>();
    private int running;

    RecordSchedule(int concurrency) {
        this.concurrency = concurrency;
    }

    @Override
    public boolean wants(PartitionRef partition) {
        KeyOrderedWindow order = partitions.get(partition);
        return order == null
                || order.isDropped()
                || order.wants(RecordMemoryEstimate.FULL_LIST / partitions.size());
    }

    @Override
    public void add(List<ConsumerRecord> records, long now) {
        KeyOrderedWindow order =
                partitions.compute(
                        records.get(0).partitionRef(),
                        (partition, known) ->
                                known == null || known.isDropped()
                                        ? new KeyOrderedWindow(concurrency)
                                        : known);
        boolean hadTurn = order.hasNext();
        records.forEach(order::add);
        giveTurn(order, hadTurn);
    }

    private void giveTurn(KeyOrderedWindow order, boolean hadTurn) {
        if (!hadTurn && order.hasNext()) {
            turns.add(order);
        }
    }

    @Override
    public KeyOrderedWindow.Entry next(long now) {
        while (due() <= now) {
            KeyOrderedWindow.Entry entry = retries.remove().entry();
            boolean hadTurn = entry.owner().hasNext();
            entry.owner().resume(entry);
            giveTurn(entry.owner(), hadTurn);
        }
        if (running == concurrency || turns.isEmpty()) {
            return null;
        }
        running++;
        KeyOrderedWindow order = turns.remove();
        KeyOrderedWindow.Entry entry = order.next();
        giveTurn(order, false);
        return entry;
    }

    @Override
    public long due() {
        return retries.isEmpty() ? NEVER : retries.element().due();
    }

    @Override
    public void finish(KeyOrderedWindow.Entry entry) {
        running--;
        boolean hadTurn = entry.owner().hasNext();
        entry.owner().finish(entry);
        giveTurn(entry.owner(), hadTurn);
    }

    @Override
    public void repeat(KeyOrderedWindow.Entry entry, HandlerOutcome.Again again, long now) {
        running--;
        entry.owner().suspend(entry, again.failures());
        if (!entry.owner().isDropped()) {
            retries.add(new Retry(now + again.delay().toNanos(), entry));
        }
    }

    @Override
    public List<ConsumerRecord> takeProgress() {
        List<ConsumerRecord> last = new ArrayList<>();
        partitions.values().forEach(order -> order.takeProgress().ifPresent(last::add));
        partitions.forEach(this::noteRepeats);
        partitions.values().removeIf(RecordSchedule::hasEnded);
        return last;
    }

    private static boolean hasEnded(KeyOrderedWindow order) {
        return order.isDropped() && !order.isRunning();
    }

    private void noteRepeats(PartitionRef partition, KeyOrderedWindow order) {
        int count = hasEnded(order) ? order.finishedAhead() : 0;
        if (count > 0) {
            repeats.put(partition, count);
        }
    }

    @Override
    public Map<PartitionRef, Integer> takeRepeats() {
        Map<PartitionRef, Integer> taken = new LinkedHashMap<>(repeats);
        repeats.clear();
        return taken;
    }

    @Override
    public void drop(PartitionRef partition) {
        KeyOrderedWindow order = partitions.get(partition);
        if (order != null) {
            order.drop();
            turns.remove(order);
            retries.removeIf(retry -> retry.entry().owner().isDropped());
        }
    }

    @Override
    public boolean isRunning(PartitionRef partition) {
        return partitions.containsKey(partition) && partitions.get(partition).isRunning();
    }

    @Override
    public int retrying() {
        return retries.size();
    }
}
