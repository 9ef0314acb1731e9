// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.ConsumedRecord;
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

/**
 * Search for the jobs that one call names. A job that has ended in the queue's topic may live on as
 * a dead letter (Q22). Its steps run one after the other.
 */
final class JobSearch {
    /** Copies of one job's letter that are told apart. A failover may store a second one. */
    private static final int MAX_COPIES = 10;

    private static final int RECORDS_IN_A_READ = 2_000;

    /**
     * Job that was asked for.
     *
     * @param step place to which an action applies, if there is one
     * @param copies further dead letters of the job
     */
    record Found(TaskDescription description, Optional<JobStep> step, List<JobStep> copies) {
        static Found nowhere(TaskName name, TaskState state) {
            return new Found(
                    TaskDescription.newBuilder().setName(name).setState(state).build(),
                    Optional.empty(),
                    List.of());
        }
    }

    private final RemoteQueue queue;

    /** Unfinished letters of the jobs that have ended in the queue's topic. */
    private final Map<TaskName, List<JobStep>> letters = new LinkedHashMap<>();

    private long readBytes;
    private boolean isCutShort;

    JobSearch(RemoteQueue queue) {
        this.queue = queue;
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
        List<JobStep> steps =
                names.stream()
                        .flatMap(name -> queue.placeOf(name).stream())
                        .map(place -> JobStep.newBuilder().setPlace(place).build())
                        .toList();
        return queue.take(steps, true)
                .thenCompose(
                        states -> {
                            Map<TaskName, JobState> byName = new HashMap<>();
                            for (JobState state : states) {
                                byName.put(queue.nameOf(state.getPlace()), state);
                                if (has(state, TaskState.TASK_STATE_FINISHED)
                                        && !queue.isLetter(state.getPlace())) {
                                    letters.put(queue.nameOf(state.getPlace()), new ArrayList<>());
                                }
                            }
                            return searchLetters()
                                    .thenCompose(
                                            done ->
                                                    RemoteQueue.inTurn(
                                                            names,
                                                            name ->
                                                                    byName.containsKey(name)
                                                                            ? find(
                                                                                    name,
                                                                                    byName.get(
                                                                                            name))
                                                                            : completedFuture(
                                                                                    Found.nowhere(
                                                                                            name,
                                                                                            TaskState
                                                                                                    .TASK_STATE_ABSENT))));
                        });
    }

    private static boolean has(JobState job, TaskState state) {
        return job.getDescription().getState() == state;
    }

    private CompletableFuture<Found> find(TaskName name, JobState own) {
        List<JobStep> copies = letters.get(name);
        if (copies == null) {
            return describe(name, own, List.of());
        }
        return queue.take(copies, true)
                .thenCompose(
                        states -> {
                            List<JobState> unfinished =
                                    states.stream()
                                            .filter(
                                                    each ->
                                                            !has(
                                                                    each,
                                                                    TaskState.TASK_STATE_FINISHED))
                                            .toList();
                            if (unfinished.isEmpty()) {
                                return isCutShort
                                        ? completedFuture(
                                                Found.nowhere(
                                                        name,
                                                        TaskState.TASK_STATE_FINISHED_OR_DEAD))
                                        : describe(name, own, List.of());
                            }
                            JobState present =
                                    unfinished.stream()
                                            .filter(each -> !has(each, TaskState.TASK_STATE_DEAD))
                                            .findFirst()
                                            .orElse(unfinished.get(unfinished.size() - 1));
                            return describe(
                                    name,
                                    present,
                                    copies.stream()
                                            .filter(
                                                    copy ->
                                                            has(present, TaskState.TASK_STATE_DEAD)
                                                                    && !copy.getPlace()
                                                                            .equals(
                                                                                    present
                                                                                            .getPlace()))
                                            .toList());
                        });
    }

    /** Reads the record unless the coordinator knows all about it. */
    private CompletableFuture<Found> describe(TaskName name, JobState state, List<JobStep> copies) {
        JobPlace place = state.getPlace();
        boolean isUnread =
                has(state, TaskState.TASK_STATE_UNREAD) || has(state, TaskState.TASK_STATE_DEAD);
        CompletableFuture<Optional<ConsumedRecord>> read =
                isUnread || queue.isLetter(place)
                        ? queue.recordAt(place)
                        : completedFuture(Optional.empty());
        return read.thenApply(
                record ->
                        isUnread && record.isEmpty()
                                ? Found.nowhere(name, TaskState.TASK_STATE_ABSENT)
                                : new Found(
                                        queue.describe(state, record).toBuilder()
                                                .setName(name)
                                                .build(),
                                        Optional.of(
                                                record.map(
                                                                found ->
                                                                        RemoteQueue.stepAt(
                                                                                place, found))
                                                        .orElse(
                                                                JobStep.newBuilder()
                                                                        .setPlace(place)
                                                                        .build())),
                                        copies));
    }

    private CompletableFuture<?> searchLetters() {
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
                                                search(
                                                        cursor.getNext().toBuilder()
                                                                .setOffset(
                                                                        cursor
                                                                                .getUnfinishedOffset())
                                                                .build())));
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
                            for (ConsumedRecord record : read.getRecordsList()) {
                                LetterHeaders.origin(
                                                new TaskContent(
                                                        queue.settings().getDeadTopic(), record),
                                                queue.settings().getTopic())
                                        .map(letters::get)
                                        .ifPresent(
                                                copies -> {
                                                    copies.add(RemoteQueue.stepAt(from, record));
                                                    if (copies.size() > MAX_COPIES) {
                                                        copies.remove(0);
                                                    }
                                                });
                            }
                            return read.getNext().getOffset() > from.getOffset()
                                    ? search(
                                            from.toBuilder()
                                                    .setOffset(read.getNext().getOffset())
                                                    .build())
                                    : completedFuture(null);
                        });
    }
}
