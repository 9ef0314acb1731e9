// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.TaskName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One page of the search for the jobs with a key. The queue keeps no keys, so this reads its topic
 * (Q22). Its steps run one after the other.
 */
final class KeySearch {
    private static final int RECORDS_IN_A_READ = 2_000;

    /**
     * Jobs of a page.
     *
     * @param next place at which the search goes on, unless it has ended
     */
    record Matches(List<TaskName> names, Optional<JobPlace> next) {}

    private final RemoteQueue queue;
    private final ByteString key;
    private final int size;
    private final List<TaskName> names = new ArrayList<>();
    private long readBytes;

    KeySearch(RemoteQueue queue, ByteString key, int pageSize) {
        this.queue = queue;
        this.key = key;
        this.size = Math.min(pageSize, QueueRules.MAX_NAMED_JOBS);
    }

    /** Searches from a place of an earlier page, or from the beginning. */
    CompletableFuture<Matches> from(Optional<JobPlace> start) {
        return search(
                start.flatMap(
                                from ->
                                        place(from.getPartition(), from.getOffset())
                                                .filter(from::equals))
                        .or(() -> place(0, 0)));
    }

    private Optional<JobPlace> place(int partition, long offset) {
        return queue.placeOf(
                TaskName.newBuilder()
                        .setTopic(queue.settings().getTopic())
                        .setPartition(partition)
                        .setOffset(offset)
                        .build());
    }

    private CompletableFuture<Matches> search(Optional<JobPlace> from) {
        if (from.isEmpty() || names.size() == size || readBytes >= RemoteQueue.SEARCHED_BYTES) {
            return completedFuture(new Matches(names, from));
        }
        return queue.read(from.get(), RECORDS_IN_A_READ)
                .thenCompose(read -> search(take(from.get(), read)));
    }

    /**
     * Notes the matches of a read, and returns the place after the last record that it has looked
     * at.
     */
    private Optional<JobPlace> take(JobPlace from, ReadResponse read) {
        readBytes += read.getSerializedSize();
        for (ConsumedRecord record : read.getRecordsList()) {
            if (record.hasKey() && record.getKey().equals(key)) {
                names.add(queue.nameOf(from.toBuilder().setOffset(record.getOffset()).build()));
                if (names.size() == size) {
                    return place(from.getPartition(), record.getOffset() + 1);
                }
            }
        }
        return read.getNext().getOffset() > from.getOffset()
                ? place(from.getPartition(), read.getNext().getOffset())
                : place(from.getPartition() + 1, 0);
    }
}
