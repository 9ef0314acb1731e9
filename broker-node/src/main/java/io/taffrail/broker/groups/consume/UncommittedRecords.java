// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Counts the records and bytes that a Consume stream has delivered and its client has not committed
 * yet. It decides from these whether the client may get more.
 */
final class UncommittedRecords {
    /** Response of one partition: records before {@code end}, and after those of the last one. */
    private record Delivered(long grant, long end, long bytes, long records) {}

    private final long maxBytes;
    private final long maxRecords;
    private final Map<TopicPartition, Deque<Delivered>> delivered = new HashMap<>();
    private long bytes;
    private long records;
    private int responseCount;

    UncommittedRecords(long maxBytes, long maxRecords) {
        this.maxBytes = maxBytes;
        this.maxRecords = maxRecords;
    }

    boolean hasRoom() {
        return bytes < maxBytes && records < maxRecords;
    }

    long records() {
        return records;
    }

    int responses() {
        return responseCount;
    }

    /** Returns how many more records the client may get. */
    long recordsLeft() {
        return maxRecords - records;
    }

    void delivered(GrantedPosition next, long costBytes, long costRecords) {
        delivered
                .computeIfAbsent(next.partition(), none -> new ArrayDeque<>())
                .add(new Delivered(next.grant(), next.position().offset(), costBytes, costRecords));
        bytes += costBytes;
        records += costRecords;
        responseCount++;
    }

    /**
     * Called when the client has committed a position. Of a response that is committed in part, the
     * remaining records are counted by their offsets.
     */
    void committed(GrantedPosition to) {
        Deque<Delivered> responses = delivered.getOrDefault(to.partition(), new ArrayDeque<>());
        if (!responses.isEmpty() && responses.peek().grant() != to.grant()) {
            return; // a late commit from before a reset
        }
        long offset = to.position().offset();
        while (!responses.isEmpty() && responses.peek().end() <= offset) {
            remove(responses.remove());
        }
        Optional<Delivered> partial = Optional.ofNullable(responses.peek());
        long left = partial.map(Delivered::end).orElse(offset) - offset;
        if (partial.isPresent() && left < partial.get().records()) {
            Delivered before = responses.remove();
            Delivered after =
                    new Delivered(
                            before.grant(),
                            before.end(),
                            before.bytes() * left / before.records(),
                            left);
            remove(before);
            responses.addFirst(after);
            bytes += after.bytes();
            records += after.records();
            responseCount++;
        }
        if (responses.isEmpty()) {
            delivered.remove(to.partition());
        }
    }

    /** Called when the client has lost a partition, and will not commit it. */
    void forget(TopicPartition partition) {
        delivered.getOrDefault(partition, new ArrayDeque<>()).forEach(this::remove);
        delivered.remove(partition);
    }

    private void remove(Delivered response) {
        bytes -= response.bytes();
        records -= response.records();
        responseCount--;
    }
}
