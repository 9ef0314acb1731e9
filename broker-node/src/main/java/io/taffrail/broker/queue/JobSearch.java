// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.TaskAction;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskName;
import io.taffrail.api.v1.TaskState;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Search for the jobs that one call names. A job that has ended in the queue's topic may live on as
 * a dead letter (Q22). Its steps run one after the other.
 */
final class JobSearch {
    /** Copies of one job's letter that are told apart. A failover may store a second one. */
    private static final int MAX_COPIES = 10;

    private static final int RECORDS_IN_A_READ = 2_000;

    /**
     * Time by which a letter may seem older than its record, because two brokers' clocks differ.
     */
    private static final long SKEW_MS = 300_000;

    /**
     * Job that was asked for.
     *
     * @param step place to which an action applies, if there is one
     * @param copies steps that end the further dead letters of the job
     */
    record Found(TaskDescription description, Optional<JobStep> step, List<JobStep> copies) {
        static Found nowhere(TaskName name, TaskState state) {
            return new Found(
                    TaskDescription.newBuilder().setName(name).setState(state).build(),
                    Optional.empty(),
                    List.of());
        }
    }

    /** What is kept of a job's record or dead letter. */
    private record Seen(JobStep step, Optional<Long> timeMs, long appendTimeMs) {}

    private final RemoteQueue queue;
    private final boolean seesUncommitted;

    /** Unfinished letters of the jobs that have ended in the queue's topic. */
    private final Map<TaskName, List<Seen>> letters = new LinkedHashMap<>();

    private long readBytes;
    private boolean isCutShort;

    /**
     * @param seesUncommitted whether records exist that an open transaction holds back
     */
    JobSearch(RemoteQueue queue, boolean seesUncommitted) {
        this.queue = queue;
        this.seesUncommitted = seesUncommitted;
    }

    CompletableFuture<List<Found>> find(List<TaskName> names) throws RefusedException {
        String topic = queue.settings().getTopic();
        for (TaskName name : names) {
            if (!name.getTopic().equals(topic)
                    && !name.getTopic().equals(queue.settings().getDeadTopic())) {
                throw RefusedException.invalidArgument(
                        "tasks.topic",
                        "the jobs of queue %s are in topic %s, not in %s"
                                .formatted(queue.name(), topic, name.getTopic()));
            }
        }
        List<JobPlace> places =
                names.stream().flatMap(name -> queue.placeOf(name).stream()).toList();
        return RemoteQueue.inTurn(places, this::look)
                .thenCompose(
                        seen ->
                                queue.take(stepsOf(seen), true)
                                        .thenCompose(states -> find(names, seen, states)));
    }

    /** Reads a record for its epoch, because another one may have had its offset before. */
    private CompletableFuture<Seen> look(JobPlace place) {
        return queue.recordAt(place, seesUncommitted)
                .thenApply(
                        record ->
                                new Seen(
                                        record.map(found -> RemoteQueue.stepAt(place, found))
                                                .orElse(
                                                        JobStep.newBuilder()
                                                                .setPlace(place)
                                                                .build()),
                                        record.map(ConsumedRecord::getTimestampMs),
                                        record.map(ConsumedRecord::getAppendTimeMs).orElse(0L)));
    }

    private static List<JobStep> stepsOf(List<Seen> records) {
        return records.stream().map(Seen::step).toList();
    }

    private CompletableFuture<List<Found>> find(
            List<TaskName> names, List<Seen> seen, List<JobState> states) {
        Map<TaskName, Integer> indexes = new HashMap<>();
        long oldestMs = Long.MAX_VALUE;
        for (int i = 0; i < states.size(); i++) {
            JobPlace place = states.get(i).getPlace();
            indexes.put(queue.nameOf(place), i);
            if (has(states.get(i), TaskState.TASK_STATE_FINISHED) && !queue.isLetter(place)) {
                letters.put(queue.nameOf(place), new ArrayList<>());
                oldestMs = Math.min(oldestMs, seen.get(i).appendTimeMs);
            }
        }
        return searchLetters(Math.max(0, oldestMs - SKEW_MS))
                .thenCompose(
                        done ->
                                RemoteQueue.inTurn(
                                        names,
                                        name ->
                                                Optional.ofNullable(indexes.get(name))
                                                        .map(
                                                                i ->
                                                                        find(
                                                                                name,
                                                                                seen.get(i),
                                                                                states.get(i)))
                                                        .orElseGet(
                                                                () ->
                                                                        completedFuture(
                                                                                Found.nowhere(
                                                                                        name,
                                                                                        TaskState
                                                                                                .TASK_STATE_ABSENT)))));
    }

    private static boolean has(JobState job, TaskState state) {
        return job.getDescription().getState() == state;
    }

    private CompletableFuture<Found> find(TaskName name, Seen record, JobState own) {
        if (!letters.containsKey(name)) {
            return describe(name, record.step, own, List.of());
        }
        List<JobStep> copies = copiesOf(record, letters.get(name));
        return queue.take(copies, true)
                .thenCompose(
                        states -> {
                            List<Integer> unfinished =
                                    IntStream.range(0, states.size())
                                            .filter(
                                                    i ->
                                                            !has(
                                                                    states.get(i),
                                                                    TaskState.TASK_STATE_FINISHED))
                                            .boxed()
                                            .toList();
                            if (unfinished.isEmpty()) {
                                return isCutShort
                                        ? completedFuture(
                                                Found.nowhere(
                                                        name,
                                                        TaskState.TASK_STATE_FINISHED_OR_DEAD))
                                        : describe(name, record.step, own, List.of());
                            }
                            int present =
                                    unfinished.stream()
                                            .filter(
                                                    i ->
                                                            !has(
                                                                    states.get(i),
                                                                    TaskState.TASK_STATE_DEAD))
                                            .findFirst()
                                            .orElse(unfinished.get(unfinished.size() - 1));
                            return describe(
                                    name,
                                    copies.get(present),
                                    states.get(present),
                                    unfinished.stream()
                                            .filter(i -> i != present)
                                            .map(i -> ending(copies.get(i), states.get(i)))
                                            .toList());
                        });
    }

    /**
     * Leaves out the letters of former jobs with the same name, as before the topic was created
     * again.
     */
    private static List<JobStep> copiesOf(Seen job, List<Seen> letters) {
        Optional<Long> timeMs =
                job.timeMs.or(
                        () ->
                                letters.isEmpty()
                                        ? Optional.empty()
                                        : letters.get(letters.size() - 1).timeMs);
        return stepsOf(
                letters.stream()
                        .filter(letter -> letter.timeMs.isEmpty() || letter.timeMs.equals(timeMs))
                        .toList());
    }

    private static JobStep ending(JobStep copy, JobState state) {
        return copy.toBuilder()
                .setAction(
                        has(state, TaskState.TASK_STATE_DEAD)
                                ? TaskAction.TASK_ACTION_DISCARD
                                : TaskAction.TASK_ACTION_CANCEL)
                .build();
    }

    /**
     * Reads the record again unless the coordinator knows all about it. A call so holds only one.
     */
    private CompletableFuture<Found> describe(
            TaskName name, JobStep step, JobState state, List<JobStep> copies) {
        boolean isUnread =
                has(state, TaskState.TASK_STATE_UNREAD) || has(state, TaskState.TASK_STATE_DEAD);
        if (isUnread && !step.hasLeaderEpoch()) {
            return completedFuture(Found.nowhere(name, TaskState.TASK_STATE_ABSENT));
        }
        CompletableFuture<Optional<ConsumedRecord>> read =
                isUnread || queue.isLetter(step.getPlace())
                        ? queue.recordAt(step.getPlace(), seesUncommitted)
                        : completedFuture(Optional.empty());
        return read.thenApply(
                record ->
                        new Found(
                                queue.describe(state, record).toBuilder().setName(name).build(),
                                Optional.of(step),
                                copies));
    }

    /** Begins at a time before which no letter of the jobs can have been written. */
    private CompletableFuture<?> searchLetters(long sinceMs) {
        if (letters.isEmpty()) {
            return completedFuture(null);
        }
        return queue.scan(ScanJobs.newBuilder())
                .thenCompose(
                        scanned ->
                                RemoteQueue.inTurn(
                                        scanned.getCursorsList().stream()
                                                .filter(
                                                        cursor ->
                                                                cursor.hasRedriveOffset()
                                                                        && queue.knows(
                                                                                cursor.getNext()))
                                                .toList(),
                                        cursor ->
                                                queue.skipTo(
                                                                sinceMs,
                                                                cursor.getNext().toBuilder()
                                                                        .setOffset(
                                                                                cursor
                                                                                        .getUnfinishedOffset())
                                                                        .build())
                                                        .thenCompose(this::search)));
    }

    private CompletableFuture<Void> search(JobPlace from) {
        if (readBytes >= RemoteQueue.SEARCHED_BYTES) {
            isCutShort = true;
            return completedFuture(null);
        }
        return queue.read(from, RECORDS_IN_A_READ)
                .thenCompose(
                        read -> {
                            readBytes += read.getSerializedSize();
                            read.getRecordsList().forEach(record -> note(from, record));
                            return read.getNext().getOffset() > from.getOffset()
                                    ? search(
                                            from.toBuilder()
                                                    .setOffset(read.getNext().getOffset())
                                                    .build())
                                    : completedFuture(null);
                        });
    }

    private void note(JobPlace partition, ConsumedRecord record) {
        TaskContent letter = new TaskContent(queue.settings().getDeadTopic(), record);
        LetterHeaders.origin(letter, queue.settings().getTopic())
                .map(letters::get)
                .ifPresent(
                        copies -> {
                            copies.add(
                                    new Seen(
                                            RemoteQueue.stepAt(partition, record),
                                            LetterHeaders.originTimeMs(letter),
                                            record.getAppendTimeMs()));
                            if (copies.size() > MAX_COPIES) {
                                copies.remove(0);
                            }
                        });
    }
}
