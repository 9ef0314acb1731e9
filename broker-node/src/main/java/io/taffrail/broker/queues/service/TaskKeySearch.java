// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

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
 * Finds one page of the tasks of a queue that have a given key. The queue keeps no keys, so this
 * reads its topic, and then its dead letters, which outlast their records (Q22). Its steps run one
 * after the other.
 */
final class TaskKeySearch {
    private static final int RECORDS_IN_A_READ = 2_000;

    /** Cost of looking up a letter's record, as a number of searched bytes. */
    private static final int LOOKUP_BYTES = 64 << 10;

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

    TaskKeySearch(RemoteQueue queue, ByteString key, int pageSize) {
        this.queue = queue;
        this.key = key;
        this.size = Math.min(pageSize, QueueRequestChecks.MAX_NAMED_JOBS);
    }

    /**
     * Searches from a place of an earlier page, or from the beginning if that is not in the queue's
     * present topics.
     */
    CompletableFuture<Matches> from(Optional<JobPlace> start) {
        return search(
                start.filter(this::isOfQueue).or(() -> startOf(queue.settings().getTopic(), 0)));
    }

    private boolean isOfQueue(JobPlace place) {
        return queue.knows(place)
                && queue.placeOf(queue.nameOf(place)).isPresent()
                && (queue.isLetter(place)
                        || queue.nameOf(place).getTopic().equals(queue.settings().getTopic()));
    }

    /** Returns the beginning of a partition, or of the next one that exists. */
    private Optional<JobPlace> startOf(String topic, int partition) {
        String deadTopic = queue.settings().getDeadTopic();
        return queue.placeOf(TaskName.newBuilder().setTopic(topic).setPartition(partition).build())
                .or(() -> topic.equals(deadTopic) ? Optional.empty() : startOf(deadTopic, 0));
    }

    private static JobPlace at(JobPlace partition, long offset) {
        return partition.toBuilder().setOffset(offset).build();
    }

    private CompletableFuture<Matches> search(Optional<JobPlace> from) {
        if (from.isEmpty() || names.size() == size || readBytes >= RemoteQueue.SEARCHED_BYTES) {
            return completedFuture(new Matches(names, from));
        }
        return queue.readToTheEnd(from.get(), RECORDS_IN_A_READ)
                .thenCompose(read -> take(from.get(), read))
                .thenCompose(this::search);
    }

    /** Notes the matches of a read, and completes with the place at which to go on. */
    private CompletableFuture<Optional<JobPlace>> take(JobPlace from, ReadResponse read) {
        readBytes += read.getSerializedSize();
        int room = size - names.size();
        List<ConsumedRecord> matches =
                read.getRecordsList().stream().filter(this::hasKey).limit(room).toList();
        long next =
                matches.size() == room
                        ? matches.get(room - 1).getOffset() + 1
                        : read.getNext().getOffset();
        return RemoteQueue.inTurn(matches, record -> note(at(from, record.getOffset()), record))
                .thenApply(noted ->
                        next > from.getOffset()
                                ? Optional.of(at(from, next))
                                : startOf(queue.nameOf(from).getTopic(), from.getPartition() + 1));
    }

    private boolean hasKey(ConsumedRecord record) {
        return record.hasKey() && record.getKey().equals(key);
    }

    /** Adds a job, unless it is the letter of a record that the search has found. */
    private CompletableFuture<Boolean> note(JobPlace place, ConsumedRecord record) {
        TaskName name = queue.nameOf(place);
        Optional<JobPlace> origin =
                queue.isLetter(place)
                        ? DeadLetterHeaders.origin(
                                        new TaskContent(name.getTopic(), record),
                                        queue.settings().getTopic())
                                .flatMap(queue::placeOf)
                        : Optional.empty();
        if (origin.isEmpty()) {
            return completedFuture(names.add(name));
        }
        readBytes += LOOKUP_BYTES;
        return queue.recordAt(origin.get(), false)
                .thenApply(found -> found.filter(this::hasKey).isEmpty() && names.add(name));
    }
}
