// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.internal.v1.JobCursor;
import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.TaskName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Searches a queue's dead-letter topic for the dead letters of some tasks, by their origin headers
 * (Q22). Its steps run one after the other.
 */
final class DeadLetterSearch {
    /** Copies of one job's letter that are told apart. A failover may store a second one. */
    private static final int MAX_COPIES = 10;

    private static final int RECORDS_IN_A_READ = 2_000;

    /**
     * Time by which a letter may seem older than its record, because two brokers' clocks differ.
     */
    private static final long SKEW_MS = 300_000;

    /** Dead letter, with the timestamp of its job's record if it has that. */
    private record Letter(JobStep step, Optional<Long> originTimeMs) {}

    private final RemoteQueue queue;
    private final boolean ofFinished;
    private final Map<TaskName, List<Letter>> letters = new HashMap<>();
    private long oldestMs = Long.MAX_VALUE;
    private long readBytes;
    private boolean isCutShort;

    /**
     * @param ofFinished whether to read the letters before each partition's first unfinished one,
     *     instead of the others
     */
    DeadLetterSearch(RemoteQueue queue, boolean ofFinished) {
        this.queue = queue;
        this.ofFinished = ofFinished;
    }

    void add(TaskName job, long appendTimeMs) {
        letters.put(job, new ArrayList<>());
        oldestMs = Math.min(oldestMs, appendTimeMs);
    }

    /** Returns whether the search has stopped at its limit, so that later letters are missing. */
    boolean isCutShort() {
        return isCutShort;
    }

    /**
     * Returns the places of a job's letters, the oldest first. Leaves out those of former jobs with
     * the same name, as before the topic was created again.
     *
     * @param timeMs timestamp of the job's record, if that still exists
     */
    List<JobStep> copiesOf(TaskName job, Optional<Long> timeMs) {
        List<Letter> found = letters.getOrDefault(job, List.of());
        Optional<Long> wanted =
                timeMs.or(() ->
                        found.isEmpty()
                                ? Optional.empty()
                                : found.get(found.size() - 1).originTimeMs);
        return found.stream()
                .filter(letter ->
                        letter.originTimeMs.isEmpty() || letter.originTimeMs.equals(wanted))
                .map(Letter::step)
                .toList();
    }

    /**
     * Makes the letter at a place the last of a job. Completes with whether that is one of its
     * letters (Q26).
     */
    CompletableFuture<Boolean> lookAt(JobPlace place, TaskName job) {
        return queue.recordAt(place, false)
                .thenApply(found -> {
                    Optional<ConsumedRecord> letter =
                            found.filter(record -> originOf(record).equals(Optional.of(job)));
                    letter.ifPresent(record -> {
                        letters.computeIfAbsent(job, _ -> new ArrayList<>())
                                .removeIf(known -> known.step.getPlace().equals(place));
                        note(place, record);
                    });
                    return letter.isPresent();
                });
    }

    private Optional<TaskName> originOf(ConsumedRecord letter) {
        return DeadLetterHeaders.origin(
                new TaskContent(queue.settings().getDeadTopic(), letter),
                queue.settings().getTopic());
    }

    CompletableFuture<?> run() {
        if (letters.isEmpty()) {
            return completedFuture(null);
        }
        return queue.scan(ScanJobs.newBuilder())
                .thenCompose(scanned -> RemoteQueue.inTurn(scanned.getCursorsList(), this::search));
    }

    /** Begins at a time before which no letter of the jobs can have been written. */
    private CompletableFuture<Void> search(JobCursor cursor) {
        if (!cursor.hasRedriveOffset() || !queue.knows(cursor.getNext())) {
            return completedFuture(null);
        }
        long start = ofFinished ? 0 : cursor.getUnfinishedOffset();
        long end = ofFinished ? cursor.getUnfinishedOffset() : Long.MAX_VALUE;
        return queue.skipTo(
                        Math.max(0, oldestMs - SKEW_MS),
                        cursor.getNext().toBuilder().setOffset(start).build())
                .thenCompose(from -> search(from, end));
    }

    private CompletableFuture<Void> search(JobPlace from, long end) {
        if (from.getOffset() >= end) {
            return completedFuture(null);
        }
        if (readBytes >= RemoteQueue.SEARCHED_BYTES) {
            isCutShort = true;
            return completedFuture(null);
        }
        return queue.read(from, (int) Math.min(RECORDS_IN_A_READ, end - from.getOffset()))
                .thenCompose(read -> {
                    readBytes += read.getSerializedSize();
                    read.getRecordsList().forEach(record -> note(from, record));
                    long next = read.getNext().getOffset();
                    return next > from.getOffset()
                            ? search(from.toBuilder().setOffset(next).build(), end)
                            : completedFuture(null);
                });
    }

    private void note(JobPlace partition, ConsumedRecord record) {
        TaskContent letter = new TaskContent(queue.settings().getDeadTopic(), record);
        List<Letter> copies = originOf(record).map(letters::get).orElse(null);
        if (copies != null) {
            copies.add(
                    new Letter(
                            RemoteQueue.stepAt(partition, record),
                            DeadLetterHeaders.originTimeMs(letter)));
            if (copies.size() > MAX_COPIES) {
                copies.remove(0);
            }
        }
    }
}
